package check

import (
	"context"
	"errors"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/lambda"

	"github.com/solotick/solotick/internal/contract/installation"
	"github.com/solotick/solotick/internal/monitor/discovery"
)

// findObserver returns [discovery.ErrNoObserver] if the installation has no observer.
func findObserver(ctx context.Context, cfg aws.Config) error {
	_, err := discovery.ObserverVariables(ctx, lambda.NewFromConfig(cfg), installation.Observer)
	return err
}

// ObserverProblems reports what keeps the installation's observer from continuing a function's
// ticks, or from finding a Go function. If a request fails, the problem is a warning.
func ObserverProblems(ctx context.Context, cfg aws.Config, f *discovery.Function) []discovery.Problem {
	return observerProblems(ctx, cfg, f, func() error { return findObserver(ctx, cfg) })
}

func observerProblems(ctx context.Context, cfg aws.Config, f *discovery.Function, observer func() error) (all []discovery.Problem) {
	continued := f.Adopted && f.Config.Settings.FinishWithin > 0
	if !continued && !f.Go {
		return nil
	}
	remedy := ": run `" + f.Command("install") + "`"
	switch err := observer(); {
	case err == nil:
	case !errors.Is(err, discovery.ErrNoObserver):
		all = append(all, discovery.Problem{Code: "observer", Warning: true, Text: "cannot verify the function " + installation.Observer + ": " + causeOf(err)})
	case continued:
		all = append(all, discovery.Problem{Code: "observer", Text: "unfinished ticks are not continued, because " + err.Error() + remedy})
	default:
		all = append(all, discovery.Problem{Code: "observer", Warning: true, Text: "a Go function gets no alerts, because " + err.Error() + remedy})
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
