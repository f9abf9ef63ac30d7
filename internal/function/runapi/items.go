package runapi

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"

	"github.com/solotick/solotick/lockkit/singleton"
)

// listedItem identifies an item that only the client has.
type listedItem struct {
	index int // the position in the last list
	key   string
}

// items runs [singleton.Items] with the options of the request that started the loop.
func (s *activeRun) items(ask askFunc, start loopRequest) error {
	client := itemClient{ask: ask}
	client.fromFirst, client.changeErr = start.Calendar.CheckChange(s.run, s.run.Tick)

	loop := singleton.Loop[listedItem]{
		MaxSkips: start.MaxSkips, Partitioned: start.Partitioned, Shared: start.Shared,
		Key: func(it listedItem) string { return it.key }, Handle: client.handle,
	}
	if start.Tokens {
		loop.ListPage = client.listPage
	} else {
		loop.List = client.list
	}
	return singleton.Items(s.loopCtx, s.run, loop)
}

// itemClient calls the functions of a client's loop over items.
type itemClient struct {
	ask askFunc

	// The results of a calendar's check.
	fromFirst bool
	changeErr error
}

// call converts the client's request to wait to an error.
func (c itemClient) call(call loopCall) (loopRequest, error) {
	in, err := c.ask(call)
	switch {
	case err != nil:
		return in, err
	case in.TransactItems != nil:
		return in, invalid("TransactItems is valid only in a loop over pages")
	}
	return in, in.waitError()
}

func (c itemClient) list(_ context.Context, after string) ([]listedItem, bool, error) {
	if c.changeErr != nil {
		return nil, false, c.changeErr
	}

	in, err := c.call(loopCall{Call: "list", After: after, FromFirst: c.fromFirst})
	if err != nil {
		return nil, false, err
	}
	if in.More == nil {
		return nil, false, invalid("More is missing: must be true or false")
	}
	return listedItems(in.Keys), *in.More, nil
}

// listPage stores the client's token as JSON text, because it can be any value, such as a DynamoDB key.
func (c itemClient) listPage(_ context.Context, token string) ([]listedItem, string, error) {
	cursor := json.RawMessage(token)
	if token != "" && !json.Valid(cursor) { // a Go job or an operator stored a bare string
		cursor, _ = json.Marshal(token) // cannot fail for a string
	}
	in, err := c.call(loopCall{Call: "list_page", Cursor: cursor})
	if err != nil {
		return nil, "", err
	}
	var next bytes.Buffer
	if json.Compact(&next, in.Next) != nil { // the decoder has validated a value that is present
		return nil, "", errNoNext
	}
	if text := next.String(); text != "null" && text != `""` {
		return listedItems(in.Keys), text, nil
	}
	return listedItems(in.Keys), "", nil
}

func (c itemClient) handle(_ context.Context, it listedItem, idempotencyKey string) error {
	in, err := c.call(loopCall{Call: "handle", Index: &it.index, IdempotencyKey: idempotencyKey})
	if err == nil && in.Skip != nil {
		return singleton.Skip(errors.New(*in.Skip))
	}
	return err
}

func listedItems(keys []string) []listedItem {
	items := make([]listedItem, len(keys))
	for i, key := range keys {
		items[i] = listedItem{i, key}
	}
	return items
}
