package clock

import (
	"context"
	"errors"
	"path/filepath"
	"testing"
	"testing/synctest"
	"time"
)

// job simulates debugger pauses in virtual time.
type job struct {
	*testing.T
	file   string
	record Pauses
}

func withClock(t *testing.T, test func(j *job, c Clock)) {
	t.Helper()
	synctest.Test(t, func(t *testing.T) {
		j := &job{T: t, file: filepath.Join(t.TempDir(), "still")}
		test(j, newPausable(j.file))
	})
}

func (j *job) write() {
	j.Helper()
	if err := j.record.Write(j.file); err != nil {
		j.Fatal(err)
	}
}

func (j *job) pause() {
	j.record.Since = time.Now()
	j.write()
}

func (j *job) resume() {
	j.record = Pauses{Past: j.record.Total(time.Now())}
	j.write()
}

// pauseFor pauses the job's clock for d.
func (j *job) pauseFor(d time.Duration) {
	j.pause()
	time.Sleep(d)
	j.resume()
}

func TestNowExcludesPauses(t *testing.T) {
	withClock(t, func(j *job, c Clock) {
		begin := c.Now().Mono
		for _, step := range []struct {
			do          func()
			job, paused time.Duration
		}{
			{func() { time.Sleep(time.Second) }, time.Second, 0},
			{func() { j.pauseFor(time.Hour) }, time.Second, time.Hour},
			{func() { time.Sleep(time.Second) }, 2 * time.Second, time.Hour},
			{func() { j.pause(); time.Sleep(time.Minute) }, 2 * time.Second, time.Hour + time.Minute}, // the file still shows the pause as in progress
			{func() { j.resume(); time.Sleep(time.Second) }, 3 * time.Second, time.Hour + time.Minute},
		} {
			step.do()
			if now, paused := c.Now().Mono, c.Now().Paused; now-begin != step.job || paused != step.paused {
				t.Errorf("%s elapsed and %s paused, want %s and %s", now-begin, paused, step.job, step.paused)
			}
		}
	})
}

// If the machine is suspended during a debugger pause, wall time advances but monotonic time
// does not.
func TestNowNeverGoesBack(t *testing.T) {
	withClock(t, func(j *job, c Clock) {
		before := c.Now().Mono
		j.record.Past = 8 * time.Hour
		j.write()
		time.Sleep(time.Second)
		if now := c.Now().Mono; now < before {
			t.Errorf("the job's time went back by %s", before-now)
		}
		time.Sleep(time.Second)
		if now := c.Now().Mono; now-before != time.Second {
			t.Errorf("the clock advanced by %s in a second", now-before)
		}
	})
}

func TestPauseExtendsWaits(t *testing.T) {
	waits := map[string]func(ctx context.Context, c Clock, d time.Duration) (over <-chan struct{}){
		"AfterFunc": func(_ context.Context, c Clock, d time.Duration) <-chan struct{} {
			over := make(chan struct{})
			c.AfterFunc(d, func() { close(over) })
			return over
		},
		"Reset": func(_ context.Context, c Clock, d time.Duration) <-chan struct{} {
			over := make(chan struct{})
			c.AfterFunc(time.Hour, func() { close(over) }).Reset(d)
			return over
		},
		"Sleep": func(ctx context.Context, c Clock, d time.Duration) <-chan struct{} {
			over := make(chan struct{})
			go func() {
				if c.Sleep(ctx, d) {
					close(over)
				}
			}()
			return over
		},
		"WithDeadlineCause": func(ctx context.Context, c Clock, d time.Duration) <-chan struct{} {
			ctx, _ = c.WithDeadlineCause(ctx, time.Now().Add(d), nil)
			return ctx.Done()
		},
	}
	for name, wait := range waits {
		t.Run(name, func(t *testing.T) {
			withClock(t, func(j *job, c Clock) {
				begin := time.Now()
				over := wait(j.Context(), c, 10*time.Second)
				time.Sleep(4 * time.Second)
				j.pauseFor(time.Minute)
				<-over
				if took := time.Since(begin); took < 70*time.Second || took > 70*time.Second+minPoll {
					t.Errorf("10s with a one-minute pause took %s", took)
				}
				begin = time.Now()
				<-wait(j.Context(), System(), 10*time.Second)
				if took := time.Since(begin); took != 10*time.Second {
					t.Errorf("10 s of the system's time took %s", took)
				}
			})
		})
	}
}

func TestStoppedTimerNeverFires(t *testing.T) {
	withClock(t, func(j *job, c Clock) {
		timer := c.AfterFunc(time.Second, func() { t.Error("a stopped timer fired") })
		j.pauseFor(time.Minute)
		if !timer.Stop() || timer.Stop() {
			t.Error("Stop returned the wrong result")
		}
		ctx, cancel := context.WithTimeout(j.Context(), time.Second)
		defer cancel()
		j.pause()
		if c.Sleep(ctx, 100*time.Millisecond) {
			t.Error("Sleep finished during a pause")
		}
		time.Sleep(time.Hour)
	})
}

type key struct{}

func TestDeadline(t *testing.T) {
	cause := errors.New("out of time")
	withClock(t, func(j *job, c Clock) {
		begin := time.Now()
		caller, stop := context.WithTimeout(context.WithValue(j.Context(), key{}, "value"), time.Minute)
		defer stop()
		ctx, cancel := c.Adopt(caller)
		defer cancel()
		work, cancel := c.WithDeadlineCause(ctx, begin.Add(50*time.Second), cause)
		defer cancel()
		inner, cancel := context.WithCancel(work)
		defer cancel()
		j.pauseFor(time.Hour)
		if caller.Err() == nil || ctx.Err() != nil || work.Err() != nil || inner.Err() != nil {
			t.Errorf("after the pause: %v, %v, %v", ctx.Err(), work.Err(), inner.Err())
		}
		if d, ok := work.Deadline(); !ok || d.Sub(begin) != time.Hour+50*time.Second {
			t.Errorf("the deadline is after %s", d.Sub(begin))
		}
		<-inner.Done()
		for _, ended := range []context.Context{work, inner} {
			if !errors.Is(ended.Err(), context.DeadlineExceeded) || !errors.Is(context.Cause(ended), cause) {
				t.Errorf("%v because of %v", ended.Err(), context.Cause(ended))
			}
		}
		if ctx.Err() != nil || ctx.Value(key{}) != "value" {
			t.Errorf("the invocation's context: %v", ctx.Err())
		}
		<-ctx.Done()
		if late := time.Since(begin); late < time.Hour+time.Minute || late > time.Hour+time.Minute+minPoll {
			t.Errorf("the invocation ended after %s", late)
		}
	})
}

func TestContextIsCanceledWithParent(t *testing.T) {
	cause := errors.New("stopped")
	withClock(t, func(j *job, c Clock) {
		parent, stop := context.WithCancelCause(j.Context())
		ctx, cancel := c.WithDeadlineCause(parent, time.Now().Add(time.Hour), nil)
		stop(cause)
		<-ctx.Done()
		if !errors.Is(ctx.Err(), context.Canceled) || !errors.Is(context.Cause(ctx), cause) {
			t.Errorf("%v because of %v", ctx.Err(), context.Cause(ctx))
		}
		cancel()
		ctx, cancel = c.WithDeadlineCause(j.Context(), time.Now().Add(time.Hour), nil)
		if cancel(); !errors.Is(ctx.Err(), context.Canceled) {
			t.Errorf("cancelled: %v", ctx.Err())
		}
	})
}

func TestFromEnvDefaultsToSystemClock(t *testing.T) {
	if _, ok := FromEnv().(system); !ok {
		t.Error("got a pausable clock without the variable")
	}
	t.Setenv(PauseFile, "somewhere")
	if c, ok := FromEnv().(*pausable); !ok || c.Now().Paused != 0 {
		t.Error("the clock is missing or reports a pause that did not happen")
	}
}
