package singleton

// This file decides where a list of Items ends, and stops a list that never does.

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"strings"

	"github.com/solotick/solotick/internal/base/itemloop"
)

// nullToken is what json.Marshal returns for the missing key after a Scan's last page. It can also be a real
// token, such as a user's name.
const nullToken = "null"

// endsList reports whether the page of a token is the last, given the token that it has returned.
func endsList(token, next string) bool {
	if next != nullToken {
		return next == ""
	}
	isObject := strings.HasPrefix(strings.TrimSpace(token), "{") && json.Valid([]byte(token))
	return isObject || token == nullToken
}

// nextToken returns the argument of the next call of ListPage or List, or "" after the last list.
func (l *itemLoop) nextToken(list itemList) string {
	switch {
	case l.at.Paged:
		return list.next
	case list.more && len(list.keys) > 0:
		return list.keys[len(list.keys)-1]
	default:
		return ""
	}
}

// checkCycle fails if a list leads back to an earlier one. It stores the repeated token with the unchanged
// position, so that the next run fails here too, unless the API returns another token.
func (l *itemLoop) checkCycle(ctx context.Context, list itemList) error {
	used := l.seen
	if l.at.Paged {
		l.tokens[l.at.Token] = true
		used = l.tokens
	}
	next := l.nextToken(list)
	remembered := l.lap.Repeats(next)
	isNew := !used[next] && !remembered
	if next == "" || isNew {
		return nil
	}
	err := repeatedKeyError(next)
	if l.at.Paged {
		err = fmt.Errorf("singleton: %s: first fix the API or list function; the token is %s", itemloop.RepeatedToken, quoteShort(next))
	}
	if remembered { // the token may be correct by now, so `solotick why` prints the command that continues
		return err
	}
	l.lap = l.lap.Remember(next)
	return errors.Join(err, l.run.transactions.Checkpoint(ctx, l.run.lease, l.at.String(), l.note(), nil))
}

func repeatedKeyError(key string) error {
	return fmt.Errorf("singleton: %s: keys must be unique, and List must return only the items after the given key; the key is %s", itemloop.RepeatedKey, quoteShort(key))
}
