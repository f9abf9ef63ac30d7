package check

import (
	"context"
	"errors"
	"sync/atomic"

	"github.com/aws/aws-sdk-go-v2/service/dynamodb"

	"github.com/solotick/solotick/internal/contract/installation"
	"github.com/solotick/solotick/internal/monitor/catalog"
	"github.com/solotick/solotick/internal/monitor/discovery"
	"github.com/solotick/solotick/internal/runner/control"
	"github.com/solotick/solotick/lockkit"
)

// lockProblems reports the invalid lock items of a function. Access to the table is optional, so a
// failed request only sets unreadable, which prevents further requests.
func lockProblems(ctx context.Context, db *dynamodb.Client, f *discovery.Function, unreadable *atomic.Bool) (all []discovery.Problem) {
	locks, err := lockkit.New(db, installation.Name)
	for _, j := range discovery.Jobs([]*discovery.Function{f}) {
		if err != nil || unreadable.Load() {
			break
		}
		lock, err := control.New(locks).Look(ctx, j.Spec.Name)
		if _, invalid := errors.AsType[*lockkit.NotALockError](err); invalid {
			problem := catalog.FromTable(j.Spec.Name).WithLockError(err).Problem
			all = append(all, discovery.Problem{Code: "lock", Text: problem + "; see `" + f.Command("why", j.Name) + "`"})
		} else if err != nil {
			unreadable.Store(true)
		}
		for _, fault := range lock.Faults {
			all = append(all, discovery.Problem{Code: "lock", Text: "the lock item of " + j.Name + " is invalid: " + fault, Warning: true})
		}
	}
	return all
}
