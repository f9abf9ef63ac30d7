package discovery_test

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/solotick/solotick/events"
	"github.com/solotick/solotick/internal/monitor/discovery"
	"github.com/solotick/solotick/internal/repo/accounttest"
)

type object = accounttest.Object

const daily = "cron(0 2 * * ? *)"

func find(t *testing.T, a *accounttest.Account, q discovery.Query) (functions []*discovery.Function) {
	t.Helper()
	synctest.Test(t, func(t *testing.T) {
		var err error
		if functions, err = discovery.Find(t.Context(), a.Config(), q); err != nil {
			t.Fatal(err)
		}
	})
	for _, f := range functions {
		if strings.Contains(fmt.Sprintf("%+v", *f), accounttest.Secret) {
			t.Errorf("%s retains an environment variable", f.Name)
		}
	}
	return functions
}

func TestJobs(t *testing.T) {
	a := accounttest.New()
	for _, name := range []string{"two", "alias:live", "alias:test", "version:7", "unpublished", "shared", "unscheduled", "ended"} {
		a.Adopted(name)
	}
	for _, name := range []string{"plain", "alias", "version", "unpublished:live"} {
		a.Function(name)
	}
	a.Adopted("constant", `SOLOTICK_INPUTS=[{"a":1}]`)
	a.Adopted("template", `SOLOTICK_SPEC={"name":"x"}`)
	a.Adopted("elsewhere", "SOLOTICK_LOCK_TABLE=locks")
	a.Adopted("encrypted")["Environment"] = object{"Error": object{"Message": accounttest.Secret}}
	for _, target := range []string{"two", "plain", "alias:live", "alias:test", "alias:deleted", "deleted", "version:7", "unpublished:live", "template", "elsewhere", "encrypted:$LATEST"} {
		a.Rule(strings.NewReplacer(":", "-", "$", "").Replace(target), daily, target, "")
	}
	a.Rule("constant", daily, "constant", `{"a": 1}`)
	a.Rule("pattern", "", "unscheduled", "")
	a.Schedule("once", "at(2030-01-01T00:00:00)", "unscheduled", "")
	a.Schedule("two", daily, "two", "")
	a.Schedule("shared-1", daily, "shared", events.ScheduleInput)["State"] = "DISABLED"
	a.Schedule("shared-2", daily, "shared", events.ScheduleInput)
	a.Schedule("ended", daily, "ended", "")["EndDate"] = 1

	var got []string
	for _, j := range discovery.Jobs(find(t, a, discovery.Query{})) {
		got = append(got, fmt.Sprintf("%s|%s|%s|%t", j.Name, j.Function.Target(), j.Guarantee, j.Trigger.Disabled))
		for _, name := range []string{j.Name, j.Spec.Name, j.Function.Target(), j.Function.ARN} {
			if !j.Matches(name) || j.Matches(name+"-2") || discovery.FunctionName(name) != j.Function.Name {
				t.Errorf("%q does not select exactly %s", name, j.Name)
			}
		}
	}
	want := []string{
		"alias#alias/live#rule/alias-live|alias:live|once per tick|false",
		"alias#alias/test#rule/alias-test|alias:test|once per tick|false",
		"constant|constant|one at a time|false",
		"encrypted|encrypted|once per tick|false",
		"ended|ended|once per tick|true",
		"shared|shared|once per tick|false",
		"two#rule/two|two|once per tick|false",
		"two#schedule/team/two|two|once per tick|false",
		"unpublished|unpublished||false",
		"unscheduled|unscheduled||false",
		"version|version:7|once per tick|false",
	}
	if !slices.Equal(got, want) {
		t.Errorf("got:\n%s", strings.Join(got, "\n"))
	}
	// $LATEST is set up for solotick, but the schedule targets an alias that is not.
	if f := find(t, a, discovery.Query{Names: []string{"unpublished"}}); len(f) != 1 || len(f[0].Problems()) != 1 || f[0].Problems()[0].Code != "alias" {
		t.Errorf("an unprotected alias is not reported: %+v", f)
	}
}

func TestManualRunTakesTheTriggersLock(t *testing.T) {
	a := accounttest.New()
	a.Adopted("f")
	a.Rule("default", daily, "f", "")
	a.Rule("transformer", daily, "f", "")["Targets"] = []object{{"Arn": accounttest.FunctionARN + "f", "InputTransformer": object{
		"InputPathsMap": object{"time": "$.time"}, "InputTemplate": `{"tick": <time>, "rule": "<aws.events.rule-name>"}`,
	}}}
	a.Rule("path", daily, "f", "")["Targets"] = []object{{"Arn": accounttest.FunctionARN + "f", "InputPath": "$"}}
	a.Schedule("default", daily, "f", "")
	a.Schedule("standard", daily, "f", events.ScheduleInput)
	a.Schedule("fields", daily, "f", `{"tick": "<aws.scheduler.scheduled-time>", "from": "<aws.scheduler.schedule-arn>"}`)
	jobs := discovery.Jobs(find(t, a, discovery.Query{}))
	if len(jobs) != 6 {
		t.Fatalf("%d jobs, want one per trigger", len(jobs))
	}
	due := time.Date(2026, 1, 2, 2, 0, 14, 0, time.UTC)
	for _, j := range jobs {
		for _, force := range []bool{false, true} {
			payload, err := j.Payload(events.Tick{Time: due, Force: force})
			e := j.Function.Config.Classify(payload)
			if err != nil || j.Function.Lock(e.Trigger) != j.Spec.Name || !e.Tick.Time.Equal(due) || e.Tick.Force != force || j.Trigger.Input == "" && !e.Tick.Manual() {
				t.Errorf("%s: %s is %+v (%v)", j.Name, payload, e, err)
			}
		}
	}
}

func TestProblems(t *testing.T) {
	a := accounttest.New() // each name starts with the expected code
	a.Function("-ready")
	a.Adopted("-job")
	a.Function("-go", "SOLOTICK_LOCK_TABLE=locks")["Runtime"] = "provided.al2023"
	a.Function("timeout")["Timeout"] = 3
	a.Function("runtime-custom")["Runtime"] = "provided.al2023"
	a.Function("runtime-image")["Runtime"] = ""
	a.Function("runtime-snapstart")["SnapStart"] = object{"ApplyOn": "PublishedVersions"}
	a.Function("runtime-unknown")["Runtime"] = "custom"
	a.Function("runtime-retired")["Runtime"] = "python3.7"
	a.Function("-future")["Runtime"] = "nodejs40.x"
	a.Function("vpc")["VpcConfig"] = object{"SubnetIds": []string{"subnet-1"}}
	a.Function("wrapper-other", "AWS_LAMBDA_EXEC_WRAPPER=/opt/otel-instrument")
	a.Adopted("wrapper-unset", "AWS_LAMBDA_EXEC_WRAPPER=")
	a.Adopted("layer-missing")["Layers"] = nil
	a.Function("layer-full")["Layers"] = []object{{}, {}, {}, {}, {}}
	a.Adopted("settings", "SOLOTICK_INPUTS=7")
	a.Adopted("settings-fence", "SOLOTICK_FENCE=maybe")
	a.Adopted("settings-adapter", "SOLOTICK_WRAPPER=/opt/bootstrap")
	a.Function("settings-adapter-before", "AWS_LAMBDA_EXEC_WRAPPER=/opt/bootstrap")
	a.Adopted("endpoint", "DYNAMODB_ENDPOINT=https://dynamodb.example.com")
	a.Function("-ignored", "DYNAMODB_ENDPOINT=http://localhost:8000", "AWS_RETRY_MODE=legacy", "AWS_LAMBDA_LOG_LEVEL=info")
	inputs := map[string]string{"input-constant": `{"a":1}`, "input-http": `{"httpMethod":"GET"}`, "input-stuck": `{"tick":"2026-01-01T00:00:00Z"}`}
	for name := range inputs {
		a.Function(name)
	}
	for name := range a.Functions {
		a.Rule(name, daily, name, inputs[name])
	}
	a.Function("unscheduled")
	functions := find(t, a, discovery.Query{Candidates: true})
	if len(functions) != len(a.Rules) {
		t.Errorf("%d functions, want %d", len(functions), len(a.Rules))
	}
	for _, f := range functions {
		var codes []string
		for _, p := range f.Problems() {
			codes = append(codes, p.Code)
		}
		if want, _, _ := strings.Cut(f.Name, "-"); strings.Join(codes, " ") != want || f.Verified() != (f.Name == "-job") {
			t.Errorf("%s: %v, verified %t", f.Name, f.Problems(), f.Verified())
		}
	}
}

func TestFindStaysWithinDefaultQuotas(t *testing.T) {
	a := accounttest.Large()
	a.Latency, a.Quota = 0, map[string]int{"lambda": 8, "events": 26, "scheduler": 26} // about half of AWS's default quotas
	if n := len(find(t, a, discovery.Query{})); n != 200 || a.Throttled != 0 || a.Calls["GetSchedule"] != 100 {
		t.Errorf("%d functions, %d throttled, calls %v", n, a.Throttled, a.Calls)
	}
}

func TestFindReturnsNothingAfterAnError(t *testing.T) {
	a := accounttest.New()
	a.Adopted("f")
	a.Rule("r", daily, "f:live", "")
	a.Schedule("s", daily, "f", "")
	synctest.Test(t, func(t *testing.T) {
		for _, a.Deny = range []string{"ListFunctions", "GetFunctionConfiguration", "ListRules", "ListTargetsByRule", "ListSchedules", "GetSchedule"} {
			functions, err := discovery.Find(t.Context(), a.Config(), discovery.Query{})
			if failed, ok := errors.AsType[*discovery.RequestError](err); !ok || !strings.HasSuffix(failed.Action, ":"+a.Deny) || functions != nil {
				t.Errorf("%s: %v, %v", a.Deny, functions, err)
			}
		}
	})
}

func TestEncryptedScheduleAffectsOnlyItsFunction(t *testing.T) {
	a := accounttest.New()
	a.Adopted("open")
	a.Schedule("open", daily, "open", "")
	a.Function("secret")
	a.Schedule("secret", daily, "secret", "")["KmsKeyArn"] = "key"
	found := find(t, a, discovery.Query{Candidates: true})
	if len(found) != 2 || len(found[0].Triggers) != 1 || found[1].Triggers != nil {
		t.Fatalf("%+v", found)
	}
	if p := found[1].Problems(); len(p) != 1 || p[0].Code != "schedule" {
		t.Errorf("%+v", p)
	}
}

func TestProfileDoesNotLimitRetries(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		a := accounttest.New()
		a.Quota = map[string]int{"lambda": 1}
		cfg := a.Config()
		cfg.RetryMaxAttempts = 1
		if _, err := discovery.Find(t.Context(), cfg, discovery.Query{Names: []string{"a", "b"}}); err != nil || a.Throttled == 0 {
			t.Errorf("%d throttled requests, error %v", a.Throttled, err)
		}
	})
}

func TestJobsAreNamedByTrigger(t *testing.T) {
	a := accounttest.New()
	const inputs = `SOLOTICK_INPUTS=[{"t":"north"},{"t":"south"},1,2]`
	a.Adopted("f", inputs)
	a.Adopted("f:live", inputs)
	a.Rule("north", daily, "f", `{"t":"north"}`)["State"] = "DISABLED"
	a.Rule("north-2", daily, "f", `{"t":"north"}`)
	a.Rule("south", daily, "f:live", `{"t":"south"}`)
	a.Schedule("fields", daily, "f", `{"tick": "<aws.scheduler.scheduled-time>", "a": 1}`)
	a.Rule("both", daily, "f", "")["Targets"] = []object{{"Arn": accounttest.FunctionARN + "f", "Input": "1"}, {"Arn": accounttest.FunctionARN + "f", "Input": "2"}}
	jobs := discovery.Jobs(find(t, a, discovery.Query{}))
	var names []string
	for _, j := range jobs {
		names = append(names, j.Name)
		byHash := strings.TrimPrefix(j.Spec.Name, accounttest.FunctionARN)
		for _, other := range jobs {
			for _, name := range []string{j.Name, j.Spec.Name, byHash} {
				if other.Matches(name) != (other.Spec.Name == j.Spec.Name) {
					t.Errorf("%s matches %q: %t", other.Name, name, other.Matches(name))
				}
			}
		}
	}
	want := []string{"f#alias/live#rule/south", "f#input/6b86b273ff34fce1", "f#input/d4735e3a265e16ee", "f#rule/north-2", "f#schedule/team/fields"}
	if !slices.Equal(names, want) || !jobs[3].Matches("f#rule/north") {
		t.Errorf("got %q, want %q", names, want)
	}
}

func TestBypassingFindsTheTriggerOfALostJob(t *testing.T) {
	const inputs = `SOLOTICK_INPUTS=["north","south"]`
	for name, c := range map[string]struct {
		change func(*accounttest.Account)
		want   string
	}{
		"variable removed": {func(a *accounttest.Account) { a.Adopted("f") }, "rule/north"},
		"wrapper removed":  {func(a *accounttest.Account) { a.Adopted("f", inputs, "AWS_LAMBDA_EXEC_WRAPPER=") }, "rule/north"},
		"input changed":    {func(a *accounttest.Account) { a.Rule("north", daily, "f", `"east"`) }, "rule/north"},
		"rule deleted":     {func(a *accounttest.Account) { a.Adopted("f"); delete(a.Rules, "north") }, ""},
		"rule disabled":    {func(a *accounttest.Account) { a.Adopted("f"); a.Rules["north"]["State"] = "DISABLED" }, ""},
	} {
		a := accounttest.New()
		a.Adopted("f", inputs)
		a.Rule("north", daily, "f", `"north"`)
		a.Rule("south", daily, "f", `"south"`)
		j := discovery.Jobs(find(t, a, discovery.Query{}))[0]
		c.change(a)
		labels := []string{j.Name, strings.TrimPrefix(j.Spec.Name, accounttest.FunctionARN)} // an older observer stored the hash
		if name == "input changed" {
			labels = labels[:1]
		}
		for _, label := range labels {
			if got, ok := discovery.Bypassing(find(t, a, discovery.Query{}), label, j.Spec.Name, j.Trigger.Name()); got.Name() != c.want || ok != (c.want != "") {
				t.Errorf("%s, %s: got %q, want %q", name, label, got.Name(), c.want)
			}
		}
	}
}

func TestManagedInstancesNeedConcurrencyOne(t *testing.T) {
	for _, concurrency := range []any{nil, 1, 32} {
		a := accounttest.New()
		a.Adopted("f")["CapacityProviderConfig"] = object{"LambdaManagedInstancesCapacityProviderConfig": object{"PerExecutionEnvironmentMaxConcurrency": concurrency}}
		if p := find(t, a, discovery.Query{})[0].Problems(); len(p) != 1 || p[0].Warning != (concurrency == 1) {
			t.Errorf("concurrency %v: %+v", concurrency, p)
		}
	}
}

func TestRetries(t *testing.T) {
	a := accounttest.New()
	a.Adopted("f")
	a.Adopted("f:once")["EventInvokeConfig"] = object{"MaximumRetryAttempts": 0}
	a.Adopted("f:aged")["EventInvokeConfig"] = object{"MaximumEventAgeInSeconds": 60}
	for qualifier, want := range map[string]int{"": 2, "once": 0, "aged": 2} {
		if got, err := (&discovery.Function{Name: "f", Qualifier: qualifier}).Retries(t.Context(), a.Config()); got != want || err != nil {
			t.Errorf("%q: got %d and %v, want %d", qualifier, got, err, want)
		}
	}
	a.Deny = "GetFunctionEventInvokeConfig"
	if _, err := (&discovery.Function{Name: "f"}).Retries(t.Context(), a.Config()); err == nil {
		t.Error("got a retry count without the permission")
	}
}
