package runapi

import (
	"context"
	"errors"
	"fmt"
	"reflect"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/dynamodb"
	"github.com/aws/aws-sdk-go-v2/service/dynamodb/types"
	"github.com/aws/smithy-go"

	"github.com/solotick/solotick/events"
	"github.com/solotick/solotick/internal/repo/slow"
	"github.com/solotick/solotick/lockkit"
	"github.com/solotick/solotick/lockkit/locktest"
	"github.com/solotick/solotick/lockkit/singleton"
	"github.com/solotick/solotick/lockkit/singleton/job"
)

// code returns the SDK error code, or "" if err is nil.
func code(err error) string {
	if api, ok := errors.AsType[smithy.APIError](err); ok {
		return api.ErrorCode()
	}
	if err != nil {
		return err.Error()
	}
	return ""
}

// takeOver gives the lock to another holder without notifying the run.
func (w *fixture) takeOver() {
	w.Helper()
	if _, err := locktest.SimulateHolder(w.Context(), w.db.Client(), locks, spec.Name, time.Minute, "successor"); err != nil {
		w.Fatal(err)
	}
}

// writeCalls returns an SDK call for each kind of write.
func writeCalls(t *testing.T, client *dynamodb.Client, id string) map[string]func() error {
	t.Helper()
	u := add(id).Update
	return map[string]func() error{
		"PutItem": func() error {
			_, err := client.PutItem(t.Context(), &dynamodb.PutItemInput{TableName: u.TableName, Item: key(id)})
			return err
		},
		"UpdateItem": func() error {
			_, err := client.UpdateItem(t.Context(), &dynamodb.UpdateItemInput{TableName: u.TableName, Key: u.Key, UpdateExpression: u.UpdateExpression, ExpressionAttributeValues: u.ExpressionAttributeValues})
			return err
		},
		"DeleteItem": func() error {
			_, err := client.DeleteItem(t.Context(), &dynamodb.DeleteItemInput{TableName: u.TableName, Key: u.Key})
			return err
		},
		"TransactWriteItems": func() error {
			_, err := client.TransactWriteItems(t.Context(), &dynamodb.TransactWriteItemsInput{TransactItems: []types.TransactWriteItem{add(id)}})
			return err
		},
		"BatchWriteItem": func() error {
			_, err := client.BatchWriteItem(t.Context(), &dynamodb.BatchWriteItemInput{RequestItems: map[string][]types.WriteRequest{data: {{PutRequest: &types.PutRequest{Item: key(id)}}}}})
			return err
		},
		"UpdateItem with ReturnValues": func() error {
			_, err := client.UpdateItem(t.Context(), &dynamodb.UpdateItemInput{TableName: u.TableName, Key: u.Key, UpdateExpression: u.UpdateExpression, ExpressionAttributeValues: u.ExpressionAttributeValues, ReturnValues: types.ReturnValueUpdatedNew})
			return err
		},
	}
}

func TestFenceRejectsWriteAfterTakeover(t *testing.T) {
	for name := range writeCalls(t, nil, "a") {
		t.Run(name, func(t *testing.T) {
			w := newFixture(t, func(c *Config) { c.Unfenced = []string{"ReturnValues"} })
			w.put("old")
			res, err := w.run(noon, func(*singleton.Run) error {
				w.takeOver()
				before := w.db.Item(data, key("old"))
				err := writeCalls(t, w.sdk(""), "old")[name]()
				if code(err) != "LeaseLost" || !strings.Contains(err.Error(), "taken_over") {
					t.Errorf("got error %v, want LeaseLost after a takeover", err)
				}
				if after := w.db.Item(data, key("old")); !reflect.DeepEqual(after, before) {
					t.Errorf("the write was applied: %v", after)
				}
				return err
			})
			if res.Outcome != singleton.Lost {
				t.Errorf("got %s, %v, want a lost run", res.Outcome, err)
			}
		})
	}
}

// Before and after a run, writes must fail but reads must succeed.
func TestFenceRejectsWriteOutsideRun(t *testing.T) {
	w := newFixture(t)
	outside := func() {
		for name, write := range writeCalls(t, w.sdk(""), "a") {
			if err := write(); code(err) != "NoRun" {
				t.Errorf("%s: %v", name, err)
			}
		}
		out, err := w.sdk("").Scan(t.Context(), &dynamodb.ScanInput{TableName: aws.String(data)})
		if err != nil || len(out.Items) != 0 {
			t.Errorf("%v, %v", out, err)
		}
	}
	outside()
	w.mustComplete(func(*singleton.Run) {})
	outside()
}

func TestBatchUsesOneTransaction(t *testing.T) {
	w := newFixture(t)
	batch := func(n, size int) []types.WriteRequest {
		var out []types.WriteRequest
		for i := range n {
			it := key(fmt.Sprint(i))
			it["text"] = &types.AttributeValueMemberS{Value: strings.Repeat("x", size)}
			out = append(out, types.WriteRequest{PutRequest: &types.PutRequest{Item: it}})
		}
		return out
	}
	w.mustComplete(func(*singleton.Run) {
		for _, c := range []struct{ items, size, transactions int }{{25, 10, 1}, {12, 390_000, 2}} {
			w.db.ResetRequests()
			out, err := w.sdk("").BatchWriteItem(t.Context(), &dynamodb.BatchWriteItemInput{RequestItems: map[string][]types.WriteRequest{data: batch(c.items, c.size)}})
			if err != nil || out.UnprocessedItems == nil || len(out.UnprocessedItems) != 0 {
				t.Errorf("%d items of %d bytes: %v, %v", c.items, c.size, out, err)
			}
			sent := slices.DeleteFunc(w.db.Requests(), func(r locktest.Request) bool { return r.Operation == "UpdateItem" }) // ignore lease renewals
			if len(sent) != c.transactions {
				t.Errorf("%d items of %d bytes were sent as %v", c.items, c.size, sent)
			}
			if it := w.db.Item(data, key(fmt.Sprint(c.items-1))); it == nil {
				t.Error("the last item is missing")
			}
		}
		if _, err := w.sdk("").BatchWriteItem(t.Context(), &dynamodb.BatchWriteItemInput{RequestItems: map[string][]types.WriteRequest{data: batch(26, 1)}}); code(err) != "ValidationException" {
			t.Errorf("26 items: %v", err)
		}
	})
}

// The error for a write that cannot be fenced must name the SOLOTICK_FENCE value that allows
// it. With that value, the server must forward the write.
func TestUnfenceableWriteRequiresOptIn(t *testing.T) {
	u := add("a").Update
	old := map[string]types.AttributeValueUpdate{"n": {Action: types.AttributeActionPut, Value: &types.AttributeValueMemberN{Value: "2"}}}
	cases := map[string]func(ctx context.Context, c *dynamodb.Client) error{
		"ReturnValues": func(ctx context.Context, c *dynamodb.Client) error {
			out, err := c.UpdateItem(ctx, &dynamodb.UpdateItemInput{TableName: u.TableName, Key: u.Key, UpdateExpression: u.UpdateExpression, ExpressionAttributeValues: u.ExpressionAttributeValues, ReturnValues: types.ReturnValueUpdatedNew})
			if err == nil && len(out.Attributes) != 1 {
				return fmt.Errorf("got attributes %v, want exactly one", out.Attributes)
			}
			return err
		},
		"AttributeUpdates": func(ctx context.Context, c *dynamodb.Client) error {
			_, err := c.UpdateItem(ctx, &dynamodb.UpdateItemInput{TableName: u.TableName, Key: u.Key, AttributeUpdates: old})
			return err
		},
		"Expected": func(ctx context.Context, c *dynamodb.Client) error {
			_, err := c.PutItem(ctx, &dynamodb.PutItemInput{TableName: u.TableName, Item: u.Key, Expected: map[string]types.ExpectedAttributeValue{"pk": {Exists: aws.Bool(false)}}})
			return err
		},
		"UpdateExpression": func(ctx context.Context, c *dynamodb.Client) error {
			_, err := c.UpdateItem(ctx, &dynamodb.UpdateItemInput{TableName: u.TableName, Key: key("new")})
			return err
		},
		"ExecuteStatement": func(ctx context.Context, c *dynamodb.Client) error {
			_, err := c.ExecuteStatement(ctx, &dynamodb.ExecuteStatementInput{Statement: aws.String("DELETE FROM data WHERE pk = 'a'")})
			return err
		},
		"UpdateTimeToLive": func(ctx context.Context, c *dynamodb.Client) error {
			_, err := c.UpdateTimeToLive(ctx, &dynamodb.UpdateTimeToLiveInput{TableName: u.TableName, TimeToLiveSpecification: &types.TimeToLiveSpecification{AttributeName: aws.String("ttl"), Enabled: aws.Bool(true)}})
			return err
		},
		"Region": func(ctx context.Context, c *dynamodb.Client) error {
			_, err := c.PutItem(ctx, &dynamodb.PutItemInput{TableName: u.TableName, Item: u.Key}, func(o *dynamodb.Options) { o.Region = "eu-west-1" })
			return err
		},
	}
	for name, send := range cases {
		for _, exempt := range []bool{false, true} {
			w := newFixture(t, func(c *Config) {
				if !exempt {
					return
				}
				if err := c.SetFence("dynamodb, " + name); err != nil {
					t.Error(err)
				}
			})
			w.mustComplete(func(*singleton.Run) {
				err := send(t.Context(), w.sdk(""))
				switch {
				case !exempt && (code(err) != "NotFenced" || !strings.Contains(err.Error(), "SOLOTICK_FENCE=dynamodb,"+name)):
					t.Errorf("%s: %v", name, err)
				// An exempt write reaches the DynamoDB emulator, which may reject it as a legacy
				// parameter or an unknown operation. Any other error fails the test.
				case exempt && code(err) != "" && (code(err) == "NotFenced" || !strings.Contains(err.Error(), "legacy") && code(err) != "UnknownOperationException"):
					t.Errorf("%s listed in Unfenced: %v", name, err)
				}
			})
		}
	}
}

// Every SDK operation must be read-only, fenced or listed in unfenceable.
func TestEveryOperationIsClassified(t *testing.T) {
	fenced := []string{"PutItem", "UpdateItem", "DeleteItem", "TransactWriteItems", "BatchWriteItem"}
	client := reflect.TypeFor[*dynamodb.Client]()
	known := 0
	for m := range client.Methods() {
		if m.Name == "Options" {
			continue
		}
		n := 0
		for _, is := range []bool{isReadOnly(m.Name, []byte(`{"Statement":"INSERT INTO"}`)), slices.Contains(fenced, m.Name), slices.Contains(strings.Fields(unfenceable), m.Name)} {
			if is {
				n++
			}
		}
		if n != 1 {
			t.Errorf("%s is in %d categories, want 1", m.Name, n)
		}
		known++
	}
	if known < 50 {
		t.Errorf("found %d operations, want at least 50", known)
	}
}

func TestIsReadOnlyClassifiesPartiQL(t *testing.T) {
	for body, want := range map[string]bool{
		`{"Statement":"SELECT * FROM t"}`:                                          true,
		`{"Statement":"  select\n* FROM t"}`:                                       true,
		`{"Statement":"UPDATE t SET a = 'SELECT' WHERE pk = 'x'"}`:                 false,
		`{"Statements":[{"Statement":"SELECT * FROM t"}]}`:                         true,
		`{"TransactStatements":[{"Statement":"SELECT 1"},{"Statement":"DELETE"}]}`: false,
		`{"Statement":""}`:   false,
		`{"Statement":null}`: false,
		`{}`:                 false,
		`[]`:                 false,
	} {
		if got := isReadOnly("ExecuteStatement", []byte(body)); got != want {
			t.Errorf("isReadOnly(%s) = %t, want %t", body, got, want)
		}
	}
}

// Concurrent writes must not starve lease renewals.
func TestConcurrentWrites(t *testing.T) {
	slow.SkipIfShort(t)
	w := newFixture(t)
	short := job.Spec{Name: "busy", Lease: 3 * time.Second}
	res, err := singleton.Do(t.Context(), w.locks, short, events.Tick{}, func(ctx context.Context, run *singleton.Run) error {
		defer w.server.Serve(ctx, run)()
		client, end := w.sdk(""), time.Now().Add(3500*time.Millisecond)
		var threads sync.WaitGroup
		fail := make(chan error, 30)
		for i := range 30 {
			threads.Go(func() { //nolint:contextcheck // a client has no access to the run's context
				for time.Now().Before(end) {
					if err := writeCalls(t, client, fmt.Sprint(i%7))["UpdateItem"](); err != nil {
						fail <- err
						return
					}
				}
			})
		}
		threads.Wait()
		close(fail)
		return errors.Join(<-fail, ctx.Err())
	})
	if err != nil || res.Outcome != singleton.Completed {
		t.Errorf("got %s, %v, want a completed run", res.Outcome, err)
	}
}

// A request for another service, account or role must not get the run's permissions.
func TestRejectsForeignRequest(t *testing.T) {
	const own = "AKIAQNZGKIQY56JQ7WML"
	w := newFixture(t, func(c *Config) {
		c.Fence = true
		c.Client = dynamodb.New(c.Client.Options(), func(o *dynamodb.Options) {
			o.Credentials = aws.CredentialsProviderFunc(func(context.Context) (aws.Credentials, error) {
				return aws.Credentials{AccessKeyID: own, SecretAccessKey: "x"}, nil
			})
		})
	})
	check := func(*singleton.Run) {
		for key, want := range map[string]string{own: "", "ASIAY34FZKBOKMUTVV7A": "UnrecognizedClientException"} {
			err := writeCalls(t, w.sdk("", func(o *dynamodb.Options) {
				o.Credentials = aws.CredentialsProviderFunc(func(context.Context) (aws.Credentials, error) {
					return aws.Credentials{AccessKeyID: key, SecretAccessKey: "x"}, nil
				})
			}), "a")["PutItem"]()
			if code(err) != want || want != "" && !strings.Contains(err.Error(), key) {
				t.Errorf("%s: %v", key, err)
			}
		}
	}
	w.mustComplete(check)
	w.server.Bypass(true)
	check(nil)
}

func TestSameCredentials(t *testing.T) {
	const own, sameAccount, otherAccount = "ASIAQNZGKIQY56JQ7WML", "ASIAQNZGKIQYXXXXXXXX", "ASIAY34FZKBOKMUTVV7A"
	if got := account(own); got != 29608264753 {
		t.Errorf("got account %d", got)
	}
	for _, c := range []struct {
		own       string
		temporary bool
		key       string
		want      bool
	}{
		{own, false, own, true},
		{own, false, sameAccount, false}, // an assumed role with different permissions
		{own, true, sameAccount, true},   // the child fetched its own credentials
		{own, true, otherAccount, false},
		{"local", false, "test", true},
	} {
		if got := sameIdentity(c.key, aws.Credentials{AccessKeyID: c.own, CanExpire: c.temporary}); got != c.want {
			t.Errorf("%+v: %t", c, got)
		}
	}
}

func TestRecognizesClientLeaseCheck(t *testing.T) {
	w := newFixture(t)
	w.put("there")
	res, err := w.run(noon, func(run *singleton.Run) error {
		fresh := types.TransactWriteItem{Put: &types.Put{TableName: aws.String(data), Item: key("there"), ConditionExpression: aws.String("attribute_not_exists(pk)")}}
		send := func(items ...types.TransactWriteItem) error {
			_, err := w.sdk("").TransactWriteItems(t.Context(), &dynamodb.TransactWriteItemsInput{TransactItems: items})
			return err
		}
		if err := send(run.ConditionCheck(), add("a")); err != nil {
			t.Error(err)
		}
		cancelled, _ := errors.AsType[*types.TransactionCanceledException](send(add("a"), run.ConditionCheck(), fresh))
		if cancelled == nil || len(cancelled.CancellationReasons) != 3 || lockkit.WhyCancelled(cancelled, 1) != lockkit.CancelledByCondition {
			t.Errorf("got %+v, want three reasons, with a failed condition last", cancelled)
		}
		return nil
	})
	if err != nil || w.n("a") != "1" {
		t.Errorf("%s, %v", res.Outcome, err)
	}
}
