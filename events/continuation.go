package events

import (
	"fmt"
	"strconv"
	"time"
)

// ContinuationField marks the event with which the observer resumes an unfinished tick:
//
//	{"tick": "2026-12-01T02:00:00Z", "solotick_continue": {"partition": 3}}
//
// The object is empty unless the event is for one partition.
const ContinuationField = "solotick_continue"

const fixContinuation = "only the observer sends continuations; use `solotick run` to resume a tick"

func decodeContinuation(f fields, now time.Time) (Tick, error) {
	at, err := decodeTime(f, "tick", now)
	if err != nil {
		return Tick{}, err
	}
	if len(f) != 2 {
		return Tick{}, &InputError{Got: "a continuation with the fields " + listFields(f), Want: "only tick and " + ContinuationField, Fix: fixContinuation}
	}
	t := Tick{Time: at, Source: KindContinuation}
	marker, err := object(f[ContinuationField])
	if raw, ok := marker["partition"]; ok {
		t.Partitioned = true
		t.Partition, err = strconv.Atoi(string(raw))
		delete(marker, "partition")
	}
	if err != nil || len(marker) > 0 || t.Partition < 0 {
		return Tick{}, &InputError{Got: ContinuationField + " is " + quote(string(f[ContinuationField])), Want: `{} or a non-negative partition index, such as {"partition": 3}`, Fix: fixContinuation}
	}
	return t, nil
}

func (t Tick) continuationMarker() map[string]int {
	if t.Partitioned {
		return map[string]int{"partition": t.Partition}
	}
	return map[string]int{}
}

func (t Tick) checkPartition() error {
	noPartition := !t.Partitioned && t.Partition == 0
	validPartition := t.Partitioned && t.Partition >= 0 && t.Source == KindContinuation
	if noPartition || validPartition {
		return nil
	}
	return &InputError{
		Got:  fmt.Sprintf("partition %d in a tick of kind %s", t.Partition, quote(string(t.Source))),
		Want: "a non-negative partition index, and only in a continuation with Partitioned set", Fix: fixContinuation,
	}
}
