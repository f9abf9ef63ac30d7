package check

import (
	"context"
	"encoding/json"
	"reflect"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/dynamodb"
	"github.com/aws/aws-sdk-go-v2/service/scheduler/types"

	"github.com/solotick/solotick/internal/contract/describe"
	"github.com/solotick/solotick/internal/contract/permission"
	"github.com/solotick/solotick/lockkit/locktest"
	"github.com/solotick/solotick/lockkit/singleton/job"
)

func TestCorrectStackPasses(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		for _, f := range newAccount(t).check() {
			if f.Result != Held && !untestable[f.Check] {
				t.Errorf("%s of %q is %s: %s", f.Check, f.Job, f.Result, f.Text())
			}
		}
	})
}

func TestRunLeavesStateUnchanged(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		a := newAccount(t)
		before := a.items()
		a.check()
		if after := a.items(); len(before) != 2 || !reflect.DeepEqual(before, after) {
			t.Errorf("the table went from %v to %v", before, after)
		}
		if len(a.schedules) != 2 {
			t.Errorf("got schedules %v, want only the jobs' two schedules", a.schedules)
		}
	})
}

// The checks invoke the job with a completed tick. Under every overlap policy, that invocation must
// neither stop a run in progress nor queue behind it.
func TestRunDoesNotDisturbRunningJob(t *testing.T) {
	for _, policy := range []job.Policy{job.SkipWhenAlive, job.SkipAtOnce, job.Wait, job.Queue, job.Supersede} {
		synctest.Test(t, func(t *testing.T) {
			a := newAccount(t)
			a.manifest.Jobs[0].Spec.Policy = policy
			a.functions["f-report"].Environment.Variables[describe.Spec] = describe.WriteSpec(a.manifest.Jobs[0].Spec)
			if _, err := locktest.SimulateHolder(t.Context(), a.db.Client(), lockTable, "report", time.Hour, "running"); err != nil {
				t.Fatal(err)
			}
			before := a.items()
			for _, f := range a.check("function", "fires") {
				if f.Result != Held {
					t.Errorf("%s: %s of %q: %s", policy, f.Check, f.Job, f.Text())
				}
			}
			if after := a.items(); !reflect.DeepEqual(before, after) {
				t.Errorf("%s: the table went from %v to %v", policy, before, after)
			}
		})
	}
}

func TestRunCleansUpAfterKilledCheck(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		a := newAccount(t)
		before := a.items()
		killed, err := ReadStack(t.Context(), stack, a.manifest, region, a.services())
		if err != nil {
			t.Fatal(err)
		}
		if killed.locks, err = killed.openTable(a.db.Client()); err != nil {
			t.Fatal(err)
		}
		if _, err := locktest.SimulateHolder(t.Context(), a.db.Client(), lockTable, permission.Lock, scratchLease, "killed"); err != nil {
			t.Fatal(err)
		}
		if err := killed.transact(t.Context(), "", killed.addToItem(1)); err != nil {
			t.Fatal(err)
		}
		if err := killed.createTable(t.Context(), permission.Scratch(stack)); err != nil {
			t.Fatal(err)
		}
		began := time.Now()
		a.check("table")
		if took := time.Since(began); took > 2*scratchLease {
			t.Errorf("the next check took %s, want at most two leases", took)
		}
		if after := a.items(); !reflect.DeepEqual(before, after) {
			t.Errorf("the table went from %v to %v", before, after)
		}
		_, err = a.db.Client().DescribeTable(t.Context(), &dynamodb.DescribeTableInput{TableName: aws.String(permission.Scratch(stack))})
		if !isMissing(err) {
			t.Errorf("describe the scratch table: got %v, want not found", err)
		}
	})
}

// Concurrent checks would delete each other's items.
func TestRunExcludesConcurrentCheck(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		a := newAccount(t)
		other, err := ReadStack(t.Context(), stack, a.manifest, region, a.services())
		if err != nil {
			t.Fatal(err)
		}
		other.lockScratch(t.Context())
		for _, f := range a.check("acquire") {
			if f.Result != NotTried || !strings.Contains(f.Reason, "another check") {
				t.Errorf("%+v", f)
			}
		}
		if left := other.releaseScratch(t.Context()); len(left) > 0 || other.lostScratch() {
			t.Error(left)
		}
	})
}

func TestCompareVersions(t *testing.T) {
	for _, v := range []struct{ cli, stack, result, word string }{
		{"v1.2.0", "v1.2.3", Held, "v1.2.3"},
		{"v1.2.0", "v1.3.0", Broken, "go install github.com/solotick/solotick/cmd/solotick@v1.3.0"},
		{"v1.3.0", "v1.2.0", Broken, "go get github.com/solotick/solotick@v1.3.0 github.com/solotick/solotick/infra@v1.3.0, and deploy"},
		{"", "v1.2.0", NotTried, "CLI"},
		{"v1.2.0", "", NotTried, "stack"},
	} {
		if f := compareVersions(v.cli, v.stack); f.Result != v.result || !strings.Contains(f.Text(), v.word) {
			t.Errorf("%+v: %+v", v, f)
		}
	}
}

func TestChecksDetectInjectedFaults(t *testing.T) {
	for name, test := range map[string]struct {
		inject     func(*account)
		check, job string
		words      []string
	}{
		"a table without time to live": {
			func(a *account) { a.setTTL(false) }, "table", "", []string{"expires; got none"},
		},
		"a role without ConditionCheckItem": {
			func(a *account) {
				a.change("report", `"dynamodb:GetItem", "dynamodb:ConditionCheckItem"`, `"dynamodb:GetItem"`)
			},
			"lock-role", "report",
			[]string{"expected dynamodb:ConditionCheckItem on LOCK#report to be allowed; got denied"},
		},
		"a role that may touch another job's lock": {
			func(a *account) { a.change("report", `["LOCK#report"]`, `["LOCK#report", "LOCK#sweeper"]`) },
			"least-role", "report",
			[]string{"dynamodb:UpdateItem on the lock of another job to be denied; got allowed"},
		},
		"a schedule that is off": {
			func(a *account) { a.schedules["s-sweeper"].State = types.ScheduleStateDisabled },
			"schedule", "sweeper",
			[]string{"expected the state ENABLED; got DISABLED"},
		},
		"a schedule in another time zone": {
			func(a *account) { *a.schedules["s-report"].ScheduleExpressionTimezone = "UTC" },
			"schedule", "report",
			[]string{"expected the time zone Europe/Berlin; got UTC"},
		},
		"a deleted queue": {
			func(a *account) { delete(a.queues, queues+"failed-report") }, "dead-letters", "report", []string{"the queue failed-report"},
		},
		"retries that do not end in the queue": {
			func(a *account) { a.onFailure["f-report:$LATEST"].DestinationConfig = nil }, "dead-letters", "report", []string{"ACCOUNT:failed-report; got none"},
		},
		"a function that does not start": {
			func(a *account) { delete(a.handlers, "f-report"); a.crash = "f-report" }, "function", "report", []string{"SOLOTICK_LOCK_TABLE is not set"},
		},
		"a schedule that does not fire": {
			func(a *account) { a.deny["Deliver"] = true }, "fires", "report", []string{"4m0s; got none", "logs:CreateLogStream", "logs:PutLogEvents"},
		},
		"an alarm without data": {
			func(a *account) { a.alarms[0].StateValue = "INSUFFICIENT_DATA" }, "alarms", "", []string{"no data for failed"},
		},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				a := newAccount(t)
				test.inject(a)
				a.want(test.check, test.job, test.words...)
			})
		})
	}
}

// Account IDs are redacted even if the stack's own ID is unknown.
func TestFindingsRedactAccountID(t *testing.T) {
	check := Check{Name: "denied", Stack: func(context.Context, *Stack) Finding {
		return notTried("not allowed: User: arn:aws:iam::123456789012:user/jane, token 1797780781884")
	}}
	stack := Stack{} // without a table, and so without a lock
	if _, err := stack.Run(t.Context(), []Check{check}, func(f Finding) {
		if want := "not allowed: User: arn:aws:iam::ACCOUNT:user/jane, token 1797780781884"; f.Reason != want {
			t.Errorf("%s, want %s", f.Reason, want)
		}
	}); err != nil {
		t.Error(err)
	}
}

// The reason for skipping a check includes AWS's message, because the error code alone does not
// show whether DynamoDB or KMS denied access.
func TestMissingPermissionSkipsOnlyAffectedChecks(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		a := newAccount(t)
		a.deny["SimulatePrincipalPolicy"] = true
		for _, f := range a.check() {
			want := Held
			if untestable[f.Check] {
				continue
			}
			if strings.HasSuffix(f.Check, "-role") {
				want = NotTried
			}
			if f.Result != want || want == NotTried && !strings.HasSuffix(f.Reason, "iam:SimulatePrincipalPolicy: AccessDeniedException: injected error") {
				t.Errorf("%+v, want %s", f, want)
			}
		}
	})
}

// The account ID comes from the lock table's ARN. If the table cannot be read, the checks ignore
// the account ID when they compare ARNs.
func TestUnreadableTableDoesNotBreakOtherChecks(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		a := newAccount(t)
		a.manifest.Table.Name = "gone"
		for _, f := range a.check("schedule", "dead-letters") {
			if f.Result != Held {
				t.Errorf("%s of %q: %s", f.Check, f.Job, f.Text())
			}
		}
	})
}

func TestFindingJSONFieldsAreStable(t *testing.T) {
	got, err := json.Marshal(Finding{"a", "b", "c", "d", "e", "f", "g", "h", "i", true})
	const want = `{"check":"a","promise":"b","job":"c","result":"d","seen":"e","expected":"f","got":"g","reason":"h","remedy":"i","transient":true}`
	if err != nil || string(got) != want {
		t.Errorf("got %s, %v", got, err)
	}
}

func TestFiresIgnoresEarlierManualRun(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		a := newAccount(t)
		a.check("function") // runs the same tick manually
		time.Sleep(time.Second)
		a.deny["Deliver"] = true
		for _, f := range a.check("fires") {
			if f.Result != Broken {
				t.Errorf("%s is %s: %s", f.Job, f.Result, f.Text())
			}
		}
	})
}
