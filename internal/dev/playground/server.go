package playground

import (
	"context"
	"crypto/sha256"
	"encoding/binary"
	"fmt"
	"maps"
	"net"
	"net/http"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/solotick/solotick/events"
	"github.com/solotick/solotick/internal/dev/endpoint"
	"github.com/solotick/solotick/internal/dev/playground/board"
	"github.com/solotick/solotick/internal/dev/playground/cloud"
	"github.com/solotick/solotick/internal/dev/playground/page"
	"github.com/solotick/solotick/internal/schedule"
	"github.com/solotick/solotick/internal/toolkit/local"
	"github.com/solotick/solotick/lockkit/singleton/control"
	"github.com/solotick/solotick/lockkit/singleton/job"
)

// The ports of repositories are below those that systems assign, and browsers accept them.
const firstPort, ports = 20_000, 10_000

// ownAddress is a repository's own address, the same each time, and rarely that of another
// one. If it is taken, the next number gives another one.
func ownAddress(root string, number byte) string {
	sum := sha256.Sum256(append([]byte(root), number))
	return net.JoinHostPort("127.0.0.1", strconv.Itoa(firstPort+int(binary.BigEndian.Uint32(sum[:])%ports)))
}

// serve starts the server at the address that the user wants or, if he names none, at the
// repository's own.
func (p *Playground) serve(ctx context.Context) (err error) {
	if p.options.Listen != "" {
		p.server, err = endpoint.Serve(ctx, p.options.Listen, p.handler())
		return err
	}
	own := ownAddress(p.options.Root, 0)
	for number := range byte(10) {
		address := ownAddress(p.options.Root, number)
		if p.server, err = endpoint.Serve(ctx, address, p.handler()); err == nil {
			if address != own {
				p.warn(fmt.Sprintf("%s, the address of this folder, is taken, so the page is at %s this time.", own, address))
			}
			return nil
		}
	}
	return err
}

// handler serves the page, DynamoDB and the other services at one address.
//
// Anybody on this machine may use it, but no page of another site: browsers let such a page
// send requests to loopback. Those are refused by the origin that browsers tell and, where
// another name was made to lead here (DNS rebinding), by that name.
func (p *Playground) handler() http.Handler {
	shown := page.Handler(p.Board, p.do)
	route := http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if strings.HasPrefix(r.Header.Get("X-Amz-Target"), "DynamoDB") {
			p.adoptTokens(r)
			p.Endpoint.ServeHTTP(w, r)
			return
		}
		select {
		case <-p.ready:
		case <-r.Context().Done():
			return
		}
		if cloud.Serves(r) {
			p.account.ServeHTTP(w, r)
			return
		}
		shown.ServeHTTP(w, r)
	})
	sameOrigin := http.NewCrossOriginProtection().Handler(route)
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if !isLoopback(r.Host) {
			http.Error(w, "this address answers to localhost, 127.0.0.1 and [::1] only", http.StatusMisdirectedRequest)
			return
		}
		sameOrigin.ServeHTTP(w, r)
	})
}

// isLoopback reports whether a Host header names this machine's loopback.
func isLoopback(host string) bool {
	name, _, err := net.SplitHostPort(host)
	if err != nil {
		name = strings.Trim(host, "[]")
	}
	return local.IsLoopback(name)
}

// do carries out an action of the page on the real processes.
func (p *Playground) do(ctx context.Context, a page.Action) error {
	var j *deployedJob // for those on a job
	onJob := map[string]func() error{
		"deliver": func() error {
			p.Board.Say(a.Job, "you", "a tick is delivered")
			return p.deliverNow(a.Job, 1)
		},
		"twice": func() error {
			p.Board.Say(a.Job, "you", "one tick is delivered twice, at the same moment")
			return p.deliverNow(a.Job, 2)
		},
		"pause":  func() error { return p.pause(ctx, a.Job) },
		"resume": func() error { return p.resume(ctx, a.Job) },
		"tour":   func() error { return p.startTour(a.Job) },
		"next":   func() error { return p.startNext(ctx, a.Job) },
		"dates": func() error {
			ticks, err := Dates{a.From, a.To}.ticks(j.Spec)
			if err != nil {
				return err
			}
			return p.startDates(a.Job, ticks)
		},
		"stop": func() error {
			if !j.dates.stopAfterRun(errStopped) {
				return fmt.Errorf("no dates of %s are played", a.Job)
			}
			return nil
		},
	}
	all := map[string]func() error{
		"kill":      func() error { return p.Lambda.Kill(a.Environment) },
		"freeze":    func() error { return p.freeze(ctx, a.Environment) },
		"thaw":      func() error { return p.thaw(ctx, a.Environment) },
		"cut":       func() error { return p.disconnect(a.Environment) },
		"reconnect": func() error { return p.reconnect(a.Environment) },
		"again":     func() error { return p.repeat(ctx, a.Run) },
	}
	maps.Copy(all, onJob)
	if all[a.Do] == nil {
		return fmt.Errorf("do is %q: expected one of %s", a.Do, strings.Join(slices.Sorted(maps.Keys(all)), ", "))
	}
	if onJob[a.Do] != nil {
		if j = p.job(a.Job); j == nil || j.removed {
			var names []string
			for _, other := range p.jobs().current {
				names = append(names, other.Spec.Name)
			}
			slices.Sort(names)
			return fmt.Errorf("job is %q: expected one of %s", a.Job, strings.Join(names, ", "))
		}
	}
	return all[a.Do]()
}

// repeat delivers a run's event once more. If its tick is completed it is forced, as by
// `solotick run --force`: else it would be a duplicate. A date that was played is played again.
func (p *Playground) repeat(ctx context.Context, id int64) error {
	event, run, err := p.Board.Event(id)
	if err != nil {
		return err
	}
	j := p.job(run.Job)
	if j == nil || j.removed {
		return fmt.Errorf("job %s is no longer there, so its run %s cannot be repeated", run.Job, run.Name)
	}
	tick := time.UnixMilli(run.Tick).UTC()
	if run.Played && run.Tick != 0 {
		return p.startDates(run.Job, []time.Time{tick})
	}
	state, err := p.LockState(ctx, run.Job)
	if err != nil {
		return err
	}
	text := "the event of run " + run.Name + " is delivered again"
	if run.Tick != 0 && !state.Tick.Before(tick) {
		forced := events.Tick{Time: tick, Source: events.KindManual, Force: true, Since: sinceOf(run, j.Spec)}
		if event, err = j.tickInput(forced, time.Now()); err != nil {
			return err
		}
		text += ", forced: its tick is done"
	}
	p.Board.Say(run.Job, "you", text)
	_, err = p.Lambda.InvokeAsync(j.function, event, 1)
	return err
}

// sinceOf returns where a run's interval began: as the run said or, if it did not work, at the due
// time before its tick.
func sinceOf(run board.Run, spec job.Spec) time.Time {
	if r := run.Result; r != nil && (r.First || !r.Since.IsZero()) {
		return r.Since
	}
	tick := time.UnixMilli(run.Tick)
	s, _ := schedule.Parse(spec.Schedule, spec.TimeZone) // without a schedule there is none before
	return s.Before(tick)
}

func (p *Playground) pause(ctx context.Context, job string) error {
	defer p.showLock(ctx, job)
	_, err := p.controls.Pause(ctx, job, control.Pause{By: "you", Why: "paused on the page"})
	if err == nil {
		p.Board.Say(job, "you", "paused: no run begins until it is resumed")
	}
	return err
}

func (p *Playground) resume(ctx context.Context, job string) error {
	defer p.showLock(ctx, job)
	state, err := p.LockState(ctx, job)
	if err != nil {
		return err
	}
	if state.Paused == nil {
		return fmt.Errorf("job %s is not paused", job)
	}
	if err := p.controls.Resume(ctx, job, state.Paused.ID); err != nil {
		return err
	}
	p.Board.Say(job, "you", "resumed: the next tick covers what was due meanwhile")
	return nil
}
