// Package history forwards to package events/history.
//
// Deprecated: import github.com/solotick/solotick/events/history, which has the same
// names.
package history

import (
	"github.com/aws/aws-sdk-go-v2/service/dynamodb"

	"github.com/solotick/solotick/events/history"
)

// Retention is how long an item is kept.
const Retention = history.Retention

// Store is an alias for [history.Store].
type Store = history.Store

// Config is an alias for [history.Config].
type Config = history.Config

// Query is an alias for [history.Query].
type Query = history.Query

// Entry is an alias for [history.Entry].
type Entry = history.Entry

// New returns a store for a history table. It sends no request.
func New(client *dynamodb.Client, c Config) (*Store, error) { return history.New(client, c) }
