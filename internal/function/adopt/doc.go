// Package adopt runs the events of a function that keeps its own triggers. It holds the rules that
// the wrapper and the Go library share: which resources a function uses, what happens if its
// settings are invalid, and which outcomes are errors. Package trigger classifies the events.
//
// docs/configuration.md#slow-initialization describes how a cold start changes the settings.
package adopt
