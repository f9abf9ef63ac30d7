package operator

import (
	"context"

	"github.com/solotick/solotick/internal/monitor/discovery"
	"github.com/solotick/solotick/internal/monitor/records"
)

// readAccepted marks the triggers that an operator has accepted without a lock. It stops at the first failed read, as
// before `solotick install` or without dynamodb:GetItem, so that the remaining triggers keep their problems.
func readAccepted(ctx context.Context, store *records.Store, functions []*discovery.Function) {
	if store == nil {
		return
	}

	names := map[string][]string{}
	for function, unlocked := range discovery.FindUnlocked(functions) {
		if len(unlocked.Triggers) == 0 {
			continue
		}
		closure, err := store.Accepted(ctx, unlocked.Key)
		if err != nil {
			break
		}
		names[function] = closure.Accepts
	}
	discovery.Accept(functions, names)
}
