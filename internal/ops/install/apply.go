package install

import (
	"context"
	_ "embed"
	"errors"
	"fmt"
	"maps"

	"github.com/solotick/solotick/internal/deployed/installation"
)

// snippets holds the lines that users add to a function. integration/adoption tests them.
//
//go:embed snippets.txt
var snippets string

var errChanged = errors.New("another deployment changed the stack: run the command again")

// Result holds the ARNs of an installation. They are empty with [Options.VerifyOnly].
type Result struct {
	Layer  string `json:"layer,omitempty"`
	Policy string `json:"policy,omitempty"`
	Topic  string `json:"topic,omitempty"`
	// Verified reports whether the per-function lock policy was tested.
	Verified bool `json:"verified"`

	email string
}

// String lists the ARNs and the lines to add to a function.
func (r Result) String() string {
	alerts := "To receive alerts, subscribe to the topic."
	if r.email != "" {
		alerts = "Alerts go to " + r.email + " after you confirm the subscription email."
	}
	return fmt.Sprintf("Layer   %s\nPolicy  %s\nAlerts  %s\n\n%s\n%s", r.Layer, r.Policy, r.Topic, alerts, snippets)
}

// Apply executes a plan. If the policy test fails, it returns [ErrPolicy] and does not create
// or change the shared stack.
func (a *Account) Apply(ctx context.Context, p *Plan, code Code) (Result, error) {
	if err := a.deleteStack(ctx, probeStack); err != nil { // left by an interrupted run
		return Result{}, err
	}
	if err := a.upload(ctx, p.settings[installation.CodeBucket], code); err != nil {
		return Result{}, err
	}
	if p.verifies() {
		if err := a.verifyPolicy(ctx, p.settings, code); err != nil {
			return Result{}, err
		}
	}
	if p.options.VerifyOnly {
		return Result{Verified: true}, nil
	}
	s, err := a.describe(ctx, installation.Name)
	if err != nil {
		return Result{}, err
	}
	if s.id != p.current.id || !maps.Equal(s.parameters, p.current.parameters) || !maps.Equal(s.outputs, p.current.outputs) {
		return Result{}, errChanged
	}
	if s.rolledBack() {
		if err := a.deleteStack(ctx, s.name); err != nil {
			return Result{}, err
		}
		s = stack{name: s.name}
	}
	if s, err = a.deploy(ctx, s, code.render(sharedTemplate), p.settings); err != nil {
		return Result{}, err
	}
	return Result{
		Layer: s.outputs[installation.LayerOutput], Policy: s.outputs[installation.PolicyOutput], Topic: s.outputs[installation.TopicOutput],
		Verified: p.verifies(), email: p.settings[installation.AlertEmail],
	}, nil
}
