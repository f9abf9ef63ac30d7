package install

import (
	"strings"
	"testing"
	"time"

	"github.com/aws/aws-sdk-go-v2/service/lambda"

	"github.com/solotick/solotick/internal/contract/installation"
)

func TestProbeRetriesOnlyIfLambdaCannotAssumeTheRole(t *testing.T) {
	for message, retried := range map[string]bool{
		"The role defined for the function cannot be assumed by Lambda.":                                 true,
		"User: arn:aws:sts::1:assumed-role/dev/jane is not authorized to perform: lambda:InvokeFunction": false,
	} {
		withFake(t, func(f *fake) {
			until := time.Now().Add(time.Minute)
			f.fail = func(input any) error {
				if _, ok := input.(*lambda.InvokeInput); ok && time.Now().Before(until) {
					return apiError("AccessDeniedException", message)
				}
				return nil
			}
			if err := f.install(f.Context(), Options{}); (err == nil) != retried {
				f.Errorf("%s: got %v", message, err)
			}
		})
	}
}

func TestProbeWarnsAboutActionsThatLocksDoNotNeed(t *testing.T) {
	for action, effect := range map[string]string{installation.ProbeTransaction: "fenced writes", installation.ProbeEvents: "history"} {
		for lasts, warns := range map[time.Duration]bool{20 * time.Second: false, time.Hour: true} {
			withFake(t, func(f *fake) {
				var log strings.Builder
				f.account.log, f.denied = &log, action
				until := time.Now().Add(lasts)
				f.onCall = func() {
					if time.Now().After(until) {
						f.denied = ""
					}
				}
				f.check(f.install(f.Context(), Options{}))
				if strings.Contains(log.String(), effect) != warns {
					f.Errorf("%s denied for %s:\n%s", action, lasts, &log)
				}
			})
		}
	}
}
