package app_test

import (
	"strings"
	"testing"

	"github.com/solotick/solotick/infra/app"
	"github.com/solotick/solotick/internal/base/firstrun"
)

func TestOnlyDevDeploysWithoutAlertEmail(t *testing.T) {
	for _, test := range []struct {
		stage, email string
		errors       int
	}{
		{app.Dev, "", 0},
		{app.Dev, "you@example.com", 0},
		{app.Prod, "", 1},
		{app.Prod, "you@example.com", 0},
	} {
		topic := stack(t, app.Props{Stage: test.stage, AlertEmail: test.email}).Node().FindChild(new("Alarms")).Node()

		errors := 0
		for _, m := range *topic.Metadata() {
			if *m.Type == "aws:cdk:error" {
				errors++
			}
		}
		if errors != test.errors {
			t.Errorf("%+v: got %d errors", test, errors)
		}
		if subscribed := topic.TryFindChild(new("Email")) != nil; subscribed != (test.email != "") {
			t.Errorf("%+v: subscribed = %t", test, subscribed)
		}
	}
}

func TestOnlyDevJobsAssumeTheirStart(t *testing.T) {
	for stage, want := range map[string]bool{app.Dev: true, app.Prod: false} {
		s := stack(t, app.Props{Stage: stage, AlertEmail: "you@example.com", Languages: &app.Languages{Wrapper: stubWrapper(t), Sources: "functions"}})

		for id, r := range resources(t, template(t, s)) {
			if r.Type != "AWS::Lambda::Function" || strings.HasPrefix(id, "Observer") {
				continue
			}
			variables := compact(t, r.Properties["Environment"])
			if got := strings.Contains(variables, firstrun.Variable) && strings.Contains(variables, firstrun.Distant); got != want {
				t.Errorf("%s: %s has the variables %s", stage, id, variables)
			}
		}
	}
}
