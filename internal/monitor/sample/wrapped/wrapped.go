// Package wrapped has the handler of a canary's Go function. It is not part of the observer's main
// package, because `solotick up` takes any main package that calls solotick.Wrap for a job.
package wrapped

import (
	"context"
	"errors"
	"os"
	"time"

	"github.com/solotick/solotick"
	"github.com/solotick/solotick/internal/base/wait"
	"github.com/solotick/solotick/internal/function/wiring"
	"github.com/solotick/solotick/internal/monitor/sample"
)

// Handler returns the handler of the named function, which is adopted like a user's.
func Handler(name string) any {
	f := sample.Function{Name: name, Client: wiring.Client(), Kill: kill}
	return solotick.Wrap(func(ctx context.Context) (sample.Result, error) {
		run, locked := solotick.RunFromContext(ctx)
		if !locked {
			return sample.Result{}, errors.New("the event was not recognized as a tick, so it took no lock")
		}
		return f.Run(ctx, run)
	})
}

func kill() error {
	self, err := os.FindProcess(os.Getpid())
	if err == nil {
		err = self.Kill()
	}
	wait.For(context.Background(), time.Second) // the run must not release its lock before the signal arrives
	return err
}
