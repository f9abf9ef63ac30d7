//go:build runtimes

package runtimes

import (
	"fmt"
	"net/http/httptest"
	"os"
	"path/filepath"
	"regexp"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/solotick/solotick/functions/orders"
	"github.com/solotick/solotick/internal/base/shell"
	"github.com/solotick/solotick/internal/repo/sequence"
)

// orderFunction is mail-digest in Python, or orders-export in Node.js.
type orderFunction struct {
	*clientJob
	module string
	aws    *fakeServices
	env    []string
}

func newOrderFunction(j *clientJob) orderFunction {
	name := j.pick("mail-digest", "orders-export")
	j.project = filepath.Join(sample(j.T, name), name)
	j.must(os.CopyFS(filepath.Join(j.project, "node_modules", "solotick"), os.DirFS("../../clients/node")))

	aws := &fakeServices{got: map[string]string{}}
	server := httptest.NewServer(aws)
	j.Cleanup(server.Close)

	return orderFunction{j, j.pick("digest", "export"), aws, []string{
		"AWS_ENDPOINT_URL_S3=" + server.URL, "AWS_ENDPOINT_URL_SESV2=" + server.URL, "SOLOTICK_ORDERS_TABLE=orders",
		"SOLOTICK_EXPORT_BUCKET=exports", "SOLOTICK_DIGEST_FROM=shop@example.com", "SOLOTICK_DIGEST_TO=team@example.com",
	}}
}

var orderNumber = regexp.MustCompile(`order-(\d+)`)

// output returns the orders in all objects and emails, except for emails that are marked as duplicates.
func (f orderFunction) output() (ids []int) {
	f.aws.mu.Lock()
	defer f.aws.mu.Unlock()
	for _, body := range f.aws.got {
		if strings.Contains(body, "(possible duplicate)") {
			continue
		}
		for _, match := range orderNumber.FindAllStringSubmatch(body, -1) {
			id, err := strconv.Atoi(match[1])
			f.must(err)
			ids = append(ids, id)
		}
	}
	return ids
}

// deleteExport deletes the objects of the export that starts at the given tick.
func (f orderFunction) deleteExport(since time.Time) {
	f.aws.mu.Lock()
	defer f.aws.mu.Unlock()
	for path := range f.aws.got {
		if strings.Contains(path, since.Format(time.RFC3339)) {
			delete(f.aws.got, path)
		}
	}
}

func (f orderFunction) runSequence(check func(sequence.State) error) {
	f.Helper()
	f.must(orders.CreateTable(f.Context(), f.Client(), "orders"))
	place := func(id int, at time.Time) { f.must(f.Put("orders", orders.New(fmt.Sprint("order-", id), at, 100))) }

	f.must(sequence.Run(sequence.Sample{
		Schedule: pastHours,
		Deliver:  f.deliverTo(f.module, f.env...),
		Rows:     sequence.Rows{Insert: place, Delay: orders.SettleTime},
		Check:    check,
	}))
}

// Sample: functions/mail-digest/digest.py.
func TestDigestListsEachOrderThroughSequence(t *testing.T) {
	t.Parallel()
	f := newOrderFunction(newPythonJob(t))
	f.runSequence(func(s sequence.State) error { return s.CheckResentRows(f.output()) })
}

// Sample: functions/orders-export/export.mjs.
func TestExportHasEachOrderOnceThroughSequence(t *testing.T) {
	t.Parallel()
	f := newOrderFunction(newClientJob(t, sdks(t)[1]))
	f.runSequence(func(s sequence.State) error {
		err := s.CheckRows(f.output())
		if s.Step == sequence.Retry { // the sample tells the operator to do this before a rerun
			f.deleteExport(pastHours(0))
		}
		return err
	})
}

func TestAdoptedSampleNamesSettingsThatStartIt(t *testing.T) {
	t.Parallel()
	schema, err := filepath.Abs("../../functions/orders/tables.json")
	if err != nil {
		t.Fatal(err)
	}
	placed := time.Now().Add(-time.Hour).UTC()
	items := fmt.Sprintf(`{"orders": [{"orderId": "order-1", "placedAt": %d, "placedOn": %q, "total": 100}]}`, placed.UnixMilli(), placed.Format(time.DateOnly))

	forEachClient(t, func(j *clientJob) {
		f := newOrderFunction(j)
		p := newSAMProject(j.T, map[string]string{"items.json": items})
		invoke := shell.Line("solotick", "invoke", "sample", "--keep-event", "--command", "sample="+j.language.runtime+" "+f.module+".handler",
			"--schema", schema, "--items", p.dir+"/items.json")
		for _, variable := range f.env {
			invoke += " " + shell.Line("--env", variable)
		}
		p.dir = j.project

		advice := []string{"finishWithin", "catchUp"}
		if out, log := p.shell(invoke, false); !containsAll(out+log, advice) {
			j.Errorf("want %q in:\n%s%s", advice, out, log)
		}

		_, log := p.shell(invoke+` --env 'SOLOTICK_SPEC={"finishWithin": "1h", "catchUp": "24h"}'`, true)
		if got := f.output(); len(got) != 1 {
			j.Errorf("got the orders %v, want one\n%s", got, log)
		}
	})
}
