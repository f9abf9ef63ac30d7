package main

import (
	"context"
	"errors"
	"slices"
	"testing"

	"github.com/solotick/solotick/events"
	"github.com/solotick/solotick/internal/contract/installation"
	"github.com/solotick/solotick/lockkit/dynamotest"
)

// probeBus encodes events as the real bus does, and then returns its error.
type probeBus struct{ err error }

func (b probeBus) Publish(_ context.Context, details ...events.Detail) error {
	_, err := events.EncodeDetail(details[0])
	return errors.Join(err, b.err)
}

func TestProbeReportsEveryAction(t *testing.T) {
	client := dynamotest.New().Client()
	for _, table := range []string{"locks", "data"} {
		if err := dynamotest.CreateTable(t.Context(), client, table, "pk", ""); err != nil {
			t.Fatal(err)
		}
	}
	for _, denied := range []error{nil, errors.New("denied")} {
		got, err := probe{client, "locks", "data", probeBus{denied}, nil}.handle(t.Context(), []string{"LOCK#a"})
		if err != nil {
			t.Fatal(err)
		}
		r := got[0]
		if len(r.Allowed)+len(r.Denied) != 5 || !slices.Contains(r.Allowed, installation.ProbeTransaction) || slices.Contains(r.Denied, installation.ProbeEvents) != (denied != nil) {
			t.Errorf("with bus error %v: got %+v", denied, r)
		}
	}
}
