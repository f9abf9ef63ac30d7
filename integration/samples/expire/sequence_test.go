// This file imports an internal package, so omit it if you copy the sample.

package main

import (
	"strconv"
	"testing"
	"time"

	"github.com/solotick/solotick/internal/repo/sequence"
	"github.com/solotick/solotick/lockkit/singleton/singletontest"
)

// Sample: integration/samples/expire/main.go.
func TestSequence(t *testing.T) {
	singletontest.Test(t, func(w *singletontest.World) {
		insert := func(id int, stamp time.Time) {
			subscribe(w, strconv.Itoa(id), stamp.Add(time.Second-1)) // rounds up, because the table stores seconds
		}

		err := sequence.Run(sequence.Sample{
			Schedule: sequence.Every(time.Hour, tick),
			Deliver:  sequence.InWorld(w, spec, program),
			Rows:     sequence.Rows{Insert: insert},
			Check:    func(sequence.State) error { return check(w) },
		})
		if err != nil {
			w.T.Error(err)
		}
	}, singletontest.Setup(createTable))
}
