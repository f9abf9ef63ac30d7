//go:build compat

package compat

import (
	"bytes"
	"context"
	"encoding/json"
	"io"
	"net/http"
	"path"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/aws/aws-sdk-go-v2/service/dynamodb"

	"github.com/solotick/solotick/events"
	"github.com/solotick/solotick/lockkit"
	"github.com/solotick/solotick/lockkit/dynamotest"
	"github.com/solotick/solotick/lockkit/singleton"
	"github.com/solotick/solotick/lockkit/singleton/job"
)

// policyJob is a job of the sample stack. Its name also replaces the variables in the other policies.
const policyJob = "nightly-report"

// Users upgrade a function without redeploying its role. This test needs the Git history.
func TestReleasedPoliciesAllowStartOfRerun(t *testing.T) {
	var needed []access
	synctest.Test(t, func(t *testing.T) { needed = startRerun(t) })
	if !slices.ContainsFunc(needed, func(a access) bool { return a.inTransaction }) {
		t.Fatalf("the rerun sent no transaction before its handler: %+v", needed)
	}

	// Earlier releases did not commit these files. They generated the same grant with LockTable.GrantLock.
	for file, releases := range map[string][]string{
		"internal/ops/install/templates/solotick.template.json": installedReleases,
		"infra/app/testdata/permissions.txt":                    releasesFrom("ee5510a"),
		"infra/template/solotick.template.json":                 releasesFrom("6b16a115"),
	} {
		for _, release := range releases {
			grants := lockGrants(t, output(t, library.dir, "git", "show", release+":"+file))
			for _, a := range needed {
				if !slices.ContainsFunc(grants, a.allowedBy) {
					t.Errorf("%s of %s does not allow %+v", file, release, a)
				}
			}
		}
	}
}

// startRerun returns the accesses that a forced rerun needs before its handler starts.
func startRerun(t *testing.T) (needed []access) {
	t.Helper()
	log := &accessLog{db: newWorld(t).db}
	table, err := lockkit.New(log.db.Client(func(o *dynamodb.Options) { o.HTTPClient = log }), locks)
	if err != nil {
		t.Fatal(err)
	}

	spec := job.Spec{Name: policyJob, Lease: time.Minute}
	for _, tick := range []events.Tick{{Time: time.Now()}, {Time: time.Now(), Force: true, Rerun: "1"}} {
		log.accesses = nil
		_, err := singleton.Do(t.Context(), table, spec, tick, func(context.Context, *singleton.Run) error {
			needed = log.accesses
			return nil
		})
		if err != nil {
			t.Fatal(err)
		}
	}
	return needed
}

// An access is a request as IAM sees it. IAM authorizes each action of a transaction separately:
// an Update needs dynamodb:UpdateItem, and a ConditionCheck needs dynamodb:ConditionCheckItem.
type access struct {
	action, table, leadingKey string
	inTransaction             bool
}

// accessLog is an HTTP client that records the accesses of sequential DynamoDB requests.
type accessLog struct {
	db       *dynamotest.DB
	accesses []access
}

func (l *accessLog) Do(r *http.Request) (*http.Response, error) {
	body, err := io.ReadAll(r.Body)
	if err != nil {
		return nil, err
	}
	r.Body = io.NopCloser(bytes.NewReader(body))

	type target struct {
		TableName string
		Key       struct{ PK struct{ S string } }
	}
	var request struct {
		target
		TransactItems []map[string]target
	}
	if err := json.Unmarshal(body, &request); err != nil {
		return nil, err
	}

	inTransaction := request.TransactItems != nil
	add := func(action string, on target) {
		l.accesses = append(l.accesses, access{"dynamodb:" + action, on.TableName, on.Key.PK.S, inTransaction})
	}
	if !inTransaction {
		_, operation, _ := strings.Cut(r.Header.Get("X-Amz-Target"), ".")
		add(operation, request.target)
	}
	for _, item := range request.TransactItems {
		for kind, on := range item {
			add(kind+"Item", on)
		}
	}

	return l.db.Do(r)
}

// A statement is a part of an IAM policy in a CloudFormation template.
type statement struct {
	Effect    string
	Action    any
	Condition map[string]map[string]any
}

// lockGrants returns the statements that let jobs use the lock table. Only they have the action
// ConditionCheckItem. The text is a template, or a sequence of roles and statements.
func lockGrants(t *testing.T, text []byte) (grants []statement) {
	t.Helper()
	for decoder := json.NewDecoder(bytes.NewReader(text)); decoder.More(); {
		var raw json.RawMessage
		if err := decoder.Decode(&raw); err != nil {
			t.Fatal(err)
		}
		if raw[0] != '{' { // a list of roles
			continue
		}

		var object struct {
			statement
			Resources map[string]struct {
				Properties struct {
					PolicyDocument struct{ Statement []statement }
				}
			}
		}
		if err := json.Unmarshal(raw, &object); err != nil {
			t.Fatal(err)
		}

		grants = append(grants, object.statement)
		for _, r := range object.Resources {
			grants = append(grants, r.Properties.PolicyDocument.Statement...)
		}
	}

	return slices.DeleteFunc(grants, func(s statement) bool { return !matchesAny(s.Action, "dynamodb:ConditionCheckItem") })
}

// allowedBy evaluates a result of lockGrants. An unknown condition, such as dynamodb:Attributes, denies the access.
func (a access) allowedBy(s statement) bool {
	for operator, conditions := range s.Condition {
		for key, value := range conditions {
			if key != "dynamodb:LeadingKeys" || !a.satisfies(operator, value) {
				return false
			}
		}
	}
	return s.Effect == "Allow" && a.table == locks && matchesAny(s.Action, a.action)
}

func (a access) satisfies(operator string, value any) bool {
	switch operator {
	case "ForAllValues:StringEquals", "ForAllValues:StringLike":
		return matchesAny(value, a.leadingKey)
	case "Null":
		return value == "false" && a.leadingKey != ""
	default:
		return false
	}
}

// matchesAny reports whether a template's value has a pattern that matches the text.
func matchesAny(value any, text string) bool {
	switch value := value.(type) {
	case string:
		pattern := strings.NewReplacer("${JobName}", policyJob, "${lambda:SourceFunctionArn}", policyJob).Replace(value)
		matched, _ := path.Match(pattern, text)
		return matched
	case []any:
		return slices.ContainsFunc(value, func(element any) bool { return matchesAny(element, text) })
	case map[string]any:
		if branches, ok := value["Fn::If"].([]any); ok { // the text must match with every setting
			return matchesAny(branches[1], text) && matchesAny(branches[2], text)
		}
		return matchesAny(value["Fn::Sub"], text)
	default:
		return false
	}
}
