//go:build compat

package compat

import (
	"bytes"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"testing"
)

// mixedWaiters is a test that imports both the current code and a release. Its function has a
// timeout of 30 minutes. Four ticks wait for 20 minutes, which is longer than a waiter's entry lasts.
const mixedWaiters = `package mixed

import (
	"context"
	"fmt"
	"log/slog"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/aws/aws-sdk-go-v2/service/dynamodb"

	"github.com/solotick/solotick/events"
	"github.com/solotick/solotick/internal/deployed/trigger"
	"github.com/solotick/solotick/lockkit"
	"github.com/solotick/solotick/lockkit/locktest"
	"github.com/solotick/solotick/lockkit/singleton"
	oldevents "github.com/solotick/solotick/released/events"
	oldtrigger "github.com/solotick/solotick/released/internal/deployed/trigger"
	oldlockkit "github.com/solotick/solotick/released/lockkit"
	oldsingleton "github.com/solotick/solotick/released/lockkit/singleton"
)

const timeout = 30 * time.Minute

var quiet = slog.New(slog.DiscardHandler)

type release func(ctx context.Context, db *dynamodb.Client, tick time.Time, work func()) error

func current(ctx context.Context, db *dynamodb.Client, tick time.Time, work func()) error {
	var config trigger.Config
	config.Settings.WorkTime = 5 * time.Minute
	spec, _ := config.SpecWithin("report", timeout, 0)
	locks, _ := lockkit.New(db, "locks")
	_, err := singleton.Do(ctx, locks, spec, events.Tick{Time: tick, Source: events.KindSchedule},
		func(ctx context.Context, _ *singleton.Run) error { work(); return ctx.Err() }, singleton.WithTickOrder(), singleton.WithLogger(quiet))
	return err
}

func released(ctx context.Context, db *dynamodb.Client, tick time.Time, work func()) error {
	spec, _ := oldtrigger.Config{}.SpecWithin("report", timeout, 0)
	locks, _ := oldlockkit.New(db, "locks")
	_, err := oldsingleton.Do(ctx, locks, spec, oldevents.Tick{Time: tick, Source: oldevents.KindSchedule},
		func(ctx context.Context, _ *oldsingleton.Run) error { work(); return ctx.Err() }, oldsingleton.WithTickOrder(), oldsingleton.WithLogger(quiet))
	return err
}

func TestOrder(t *testing.T) {
	for _, pair := range [][2]release{{current, released}, {released, current}} {
		synctest.Test(t, func(t *testing.T) {
			db, due := locktest.New().Client(), time.Now().Add(-time.Hour)
			if err := locktest.CreateTable(t.Context(), db, "locks", "pk", "sk"); err != nil {
				t.Fatal(err)
			}
			steps := make(chan int, 10)
			var runs sync.WaitGroup
			for _, n := range []int{0, 4, 3, 2, 1} {
				runs.Go(func() {
					ctx, cancel := context.WithTimeout(t.Context(), timeout)
					defer cancel()
					err := pair[n%2](ctx, db, due.Add(time.Duration(n)*time.Minute), func() {
						steps <- n
						if time.Sleep(time.Second); n == 0 {
							time.Sleep(20 * time.Minute)
						}
						steps <- n
					})
					if err != nil {
						t.Errorf("tick %d: %v", n, err)
					}
				})
				time.Sleep(time.Second)
			}
			runs.Wait()
			close(steps)
			got := ""
			for n := range steps {
				got += fmt.Sprint(n)
			}
			if got != "0011223344" {
				t.Errorf("the ticks started and ended in the order %s", got)
			}
		})
	}
}
`

func TestLongWaitKeepsOrderWithReleasedRuns(t *testing.T) {
	testWithRelease(t, "6b16a115", mixedWaiters)
}

// testWithRelease runs the source of a test file that imports both the current code and a release. The release is
// copied under the module path ".../released", so that both versions run in virtual time.
func testWithRelease(t *testing.T, release, source string) {
	t.Helper()
	const module = "github.com/solotick/solotick"
	dir := t.TempDir()
	output(t, library.dir, "git", "archive", "-o", filepath.Join(dir, "release.tar"), release, "events", "internal", "lockkit")
	output(t, dir, "tar", "-xf", "release.tar")
	must := func(err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	rewrite := func(from, to, old, replacement string) {
		t.Helper()
		text, err := os.ReadFile(from)
		must(err)
		must(os.WriteFile(to, bytes.ReplaceAll(text, []byte(old), []byte(replacement)), 0o600))
	}
	must(filepath.WalkDir(dir, func(path string, _ fs.DirEntry, err error) error {
		if strings.HasSuffix(path, ".go") {
			rewrite(path, path, `"`+module+"/", `"`+module+"/released/")
		}
		return err
	}))
	root, err := filepath.Abs(library.dir)
	must(err)
	for _, name := range []string{"go.mod", "go.sum"} {
		rewrite(filepath.Join(root, name), filepath.Join(dir, name), "module "+module,
			"module "+module+"/released\nrequire "+module+" v0.0.0\nreplace "+module+" => "+root)
	}
	must(os.WriteFile(filepath.Join(dir, "mixed_test.go"), []byte(source), 0o600))
	compileIn(t, dir, "test", "-vet=off", "-c", "-o", "mixed", ".")
	output(t, dir, "sh", "-c", "./mixed >&2")
}
