package check

import (
	"context"
	"errors"

	"github.com/aws/aws-sdk-go-v2/aws"

	"github.com/solotick/solotick/internal/deployed/discovery"
	"github.com/solotick/solotick/internal/deployed/installation"
)

// observerState describes the installation's observer.
type observerState struct {
	defect string // why it cannot continue jobs or find Go functions
	err    error  // the observer's configuration cannot be read
}

func readObserver(ctx context.Context, cfg aws.Config) observerState {
	variables, err := discovery.ObserverVariables(ctx, cfg)
	switch {
	case errors.Is(err, discovery.ErrNoObserver):
		return observerState{defect: err.Error()}
	case err != nil:
		return observerState{err: err}
	case variables[installation.TagVariable] == "":
		return observerState{defect: "the installation is too old"}
	}

	return observerState{}
}

// ObserverProblems reports what keeps the installation's observer from continuing a function's
// ticks, or from finding a Go function. If a request fails, the problem is a warning.
func ObserverProblems(ctx context.Context, cfg aws.Config, f *discovery.Function) []discovery.Problem {
	return observerProblems(ctx, cfg, f, func() observerState { return readObserver(ctx, cfg) })
}

func observerProblems(ctx context.Context, cfg aws.Config, f *discovery.Function, observer func() observerState) (all []discovery.Problem) {
	continued := f.Adopted && f.Config.Settings.FinishWithin > 0
	if !continued && !f.Go {
		return nil
	}
	upgrade := ": run `" + f.Command("install") + "`"
	switch o := observer(); {
	case o.err != nil:
		all = append(all, discovery.Problem{Code: "observer", Warning: true, Text: "cannot verify the function " + installation.Observer + ": " + causeOf(o.err)})
	case o.defect != "" && continued:
		all = append(all, discovery.Problem{Code: "observer", Text: "unfinished ticks are not continued, because " + o.defect + upgrade})
	case o.defect != "":
		all = append(all, discovery.Problem{Code: "observer", Warning: true, Text: "a Go function gets no alerts, because " + o.defect + upgrade})
	}
	if !continued {
		return all
	}
	const tag = "the tag " + installation.ContinueTag + "=" + installation.ContinueTagValue
	if tagged, err := f.Tagged(ctx, cfg); err != nil {
		all = append(all, discovery.Problem{Code: "tag", Warning: true, Text: "cannot verify " + tag + " with lambda:ListTags: " + causeOf(err)})
	} else if !tagged {
		all = append(all, discovery.Problem{Code: "tag", Text: "the observer is not allowed to continue its unfinished ticks: give the function " + tag})
	}
	return all
}
