package singletontest

import (
	"errors"
	"time"

	"github.com/solotick/solotick/lockkit/singleton/job"
)

// Enumerate is like CrashEverywhere, but returns failures instead of failing the test.
var Enumerate = enumerate

// VerifyResult checks a delivery's result against the lock item.
func VerifyResult(w *World, spec job.Spec, tick time.Time, e Ended) error {
	s := scenario{crash: &crash{spec: spec}, w: w}
	s.ended(invocation{process: w.Process(), tick: At(tick)}, e)
	return errors.Join(s.errs...)
}
