//go:build compat

package compat

import (
	"fmt"
	"testing"

	"github.com/solotick/solotick/internal/base/itemloop"
	"github.com/solotick/solotick/internal/repo/wrappertest"
	"github.com/solotick/solotick/lockkit/singleton"
)

// unrecordedStartRelease is the last release whose reruns stored nothing before their first checkpoint.
const unrecordedStartRelease = "fb527e67"

const restartID = itemloop.RestartPrefix + "2"

func rerunEvent(id, failing string) string {
	return fmt.Sprintf(`{"do": %q, "tick": "2026-12-01T02:01:00Z", "force": true, "solotick_rerun": %q}`, failing, id)
}

// This test needs python3 and the Git history.
func TestReleasedLayerFinishesEmptyRerun(t *testing.T) {
	current := buildLayer(t, "current", library.dir)
	released := buildLayer(t, unrecordedStartRelease, checkOut(t, unrecordedStartRelease))

	for name, id := range map[string]string{"same ID": restartID, "new ID": "3"} {
		t.Run(name, func(t *testing.T) {
			j := failRestart(t, current)
			f := j.deploy(released)

			f.MustSucceed(wrappertest.Tick(2, "", ""), singleton.Completed)
			j.wantEffects("1 2 3 publish")
			j.wantEmptyRerun()

			f.MustFail(rerunEvent(id, "2"), "ConnectionError", "step 2")
			j.wantEffects("1")

			f.MustSucceed(rerunEvent(id, ""), singleton.Completed)
			j.wantEffects("1 2 3 publish")
			if _, state := j.look(); state.Rerun == nil || !state.Rerun.Done {
				t.Errorf("got the rerun %+v, want a finished rerun", state.Rerun)
			}
		})
	}
}

// failRestart returns a job whose restart has cleared the pages of an unfinished rerun, and has then failed.
func failRestart(t *testing.T, l layer) *pythonJob {
	t.Helper()
	j := newPythonJob(t, "clears_its_output")
	f := j.deploy(l)

	f.MustSucceed(wrappertest.Tick(1, "", ""), singleton.Completed)
	f.MustFail(rerunEvent("1", "3"), "ConnectionError", "step 3")
	j.wantEffects("1 2")

	f.MustFail(rerunEvent(restartID, "1"), "ConnectionError", "step 1")
	j.wantEffects("")
	j.wantEmptyRerun()
	return j
}

func (j *pythonJob) wantEmptyRerun() {
	j.Helper()
	_, state := j.look()
	if r := state.Rerun; r == nil || r.Done || r.Cursor != "" {
		j.Fatalf("got the rerun %+v, want an unfinished rerun without a cursor", r)
	}
}

// mixedReruns continues mixedObservers. The failure of a rerun may page, but its record must add nothing.
const mixedReruns = `
func TestReleasedObserverIgnoresEmptyRerun(t *testing.T) {
	for kind, f := range map[string]simulation.Function{
		"plain":       {},
		"Go":          {Runtime: simulation.GoStart},
		"long":        {Spec: "{\"finishWithin\":\"1h\"}"},
		"partitioned": {Spec: "{\"finishWithin\":\"1h\",\"partitions\":2}"},
	} {
		for fault, err := range map[string]error{"fails": simulation.ErrDown, "is killed": simulation.ErrKilled} {
			t.Run(kind+" "+fault, func(t *testing.T) {
				got := observeFailedRerun(t, f, err, func(*simulation.Installation) {})
				want := observeFailedRerun(t, f, err, removeRerun)
				if got != want {
					t.Errorf("got %+v with the record, and %+v without it", got, want)
				}
			})
		}
	}
}

func TestReleasedObserverIgnoresRedoList(t *testing.T) {
	for kind, f := range map[string]simulation.Function{"plain": {}, "long": {Spec: "{\"finishWithin\":\"1h\"}"}} {
		t.Run(kind, func(t *testing.T) {
			got := observeFailedRerun(t, f, simulation.ErrDown, replaceRerun)
			want := observeFailedRerun(t, f, simulation.ErrDown, func(s *simulation.Installation) {
				replaceRerun(s)
				removeAttribute(s, "redo")
			})
			if got != want {
				t.Errorf("got %+v with the list, and %+v without it", got, want)
			}
		})
	}
}

type activity struct{ alerts, messages, invocations, handlerCalls int }

// observeFailedRerun fails a rerun, calls edit, and counts what the released observer does in the next hours.
func observeFailedRerun(t *testing.T, f simulation.Function, failure error, edit func(*simulation.Installation)) (seen activity) {
	simulation.Run(t, simulation.Options{}, func(s *simulation.Installation) {
		s.OtherObserver = released(s)
		f.Name = "export"
		f.Schedule = simulation.Hourly
		s.Deploy(&f)
		s.Until(minute(15))

		s.HoldEvents = true // the observer must not read the lock before the edit
		failRerun(s, &f, failure)
		edit(s)

		s.Intercept = func(string, []byte) bool {
			seen.invocations++
			return false
		}
		s.HoldEvents = false
		s.Must(s.DeliverHeld())
		s.Until(minute(195))

		if open := s.OpenIncidents(); len(open) > 0 {
			s.Errorf("open incidents: %v", open)
		}
		if missing, _ := s.Audit(&f, minute(195)); len(missing) > 0 {
			s.Errorf("the ticks %v did not run", missing)
		}

		seen.alerts = len(s.Alerts())
		seen.messages = len(s.Messages())
		seen.handlerCalls = s.Calls()[f.Name]
	})
	return seen
}

// force reruns a tick as the CLI does, and returns the job's state afterwards.
func force(s *simulation.Installation, tick time.Time) control.State {
	client, jobs := s.Client("export")
	note := func(text string) { s.Note("%s", text) }
	request := dispatch.RunRequest{Job: jobs[0], FormatCommand: shell.Line, Report: note, Warn: note}
	backfill, err := dispatch.PlanBackfill(s.Context(), client, request, []time.Time{tick}, time.Time{}, false, "")
	s.Must(err)

	_, err = backfill.Run(s.Context(), tick)
	s.Must(err)
	s.Settle()

	state, err := client.Controls.Look(s.Context(), jobs[0].Spec.Name)
	s.Must(err)
	return state
}

// failRerun forces the first tick, and checks that the failed run leaves an empty record.
func failRerun(s *simulation.Installation, f *simulation.Function, failure error) {
	f.Work = func(context.Context, *singleton.Run) error { return failure }
	r := force(s, minute(0)).Rerun
	f.Work = nil

	if r == nil || r.Done || r.Cursor != "" {
		s.Fatalf("got the rerun %+v, want an unfinished rerun without a cursor", r)
	}
}

// replaceRerun forces another tick, which moves the failed rerun's tick to the redo list.
func replaceRerun(s *simulation.Installation) {
	if list := force(s, minute(-60)).Redo; len(list) != 1 {
		s.Fatalf("got the redo list %v, want one tick", list)
	}
}

func removeRerun(s *simulation.Installation) { removeAttribute(s, oldlockkit.AttrRerun) }

func removeAttribute(s *simulation.Installation, name string) {
	item := s.DB.Item(installation.Name, simulation.LockKey(s.Job("export").Spec.Name))
	delete(item, name)
	s.Must(s.DB.Put(installation.Name, item))
}
`
