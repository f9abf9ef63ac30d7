package main

import (
	"context"
	"crypto/rand"
	"fmt"
	"math"
	"strconv"
	"time"

	"github.com/aws/aws-lambda-go/lambdacontext"
	"github.com/aws/aws-sdk-go-v2/service/dynamodb"
	"github.com/aws/aws-sdk-go-v2/service/dynamodb/types"
	"github.com/aws/aws-sdk-go-v2/service/eventbridge"
	bustypes "github.com/aws/aws-sdk-go-v2/service/eventbridge/types"
)

type item = map[string]types.AttributeValue

func text(s string) types.AttributeValue { return &types.AttributeValueMemberS{Value: s} }

func number(n int64) types.AttributeValue {
	return &types.AttributeValueMemberN{Value: strconv.FormatInt(n, 10)}
}

func millis(t time.Time) types.AttributeValue { return number(t.UnixMilli()) }

func object(fields item) types.AttributeValue { return &types.AttributeValueMemberM{Value: fields} }

// numberOr returns an attribute's number, or the fallback if the attribute is missing.
func numberOr(attribute types.AttributeValue, fallback int64) int64 {
	n, ok := attribute.(*types.AttributeValueMemberN)
	if !ok {
		return fallback
	}
	value, _ := strconv.ParseInt(n.Value, 10, 64)
	return value
}

// run holds the values in one tick's requests.
type run struct {
	db  *dynamodb.Client
	bus *eventbridge.Client

	job, requestID, id string
	tick, began        time.Time
	owner              string
	acquired           string // the lock's version after acquire
	committed          string // the lock's version after commit

	// These fields are set by acquire.
	token, step int64
	since       time.Time
	working     time.Time
}

func newRun(ctx context.Context, db *dynamodb.Client, bus *eventbridge.Client, tick time.Time) *run {
	invocation, _ := lambdacontext.FromContext(ctx)
	now := time.Now()
	return &run{
		db: db, bus: bus, job: invocation.InvokedFunctionArn, requestID: invocation.AwsRequestID,
		id: strconv.FormatInt(now.UnixMilli(), 32) + "-" + rand.Text()[:16], tick: tick, began: now,
		owner: rand.Text(), acquired: rand.Text(), committed: rand.Text(),
	}
}

func (r *run) key() item { return item{"pk": text("LOCK#" + r.job), "sk": text("LOCK")} }

func (r *run) heartbeat() types.AttributeValue {
	return object(item{"owner": text(r.owner), "ms": millis(time.Now())})
}

func (r *run) acquire(ctx context.Context) error {
	holder := text(lambdacontext.LogStreamName)
	out, err := r.db.UpdateItem(ctx, &dynamodb.UpdateItemInput{
		TableName: new("solotick"),
		Key:       r.key(),
		UpdateExpression: new("SET #lkt = :lkt, #lko = :lko, #lkv = :lkv, #lkl = :lkl, #lka = :lka, #lkf = if_not_exists(#lkf, :lkb) + :lk1, " +
			"#lkh = :lkh, #run = :run, #prev = if_not_exists(#run, if_not_exists(#prev, :none)) REMOVE #stop"),
		ConditionExpression: new("(attribute_not_exists(#lkp) OR #lkt = :lkt AND (attribute_not_exists(#lkf) OR #lkf < :lkm) AND attribute_not_exists(#lko)) AND " +
			"((attribute_not_exists(#tick) OR #tick < :tick) AND (attribute_not_exists(#paused) OR #paused.#until <= :now))"),
		ExpressionAttributeNames: map[string]string{
			"#lka": "at", "#lkf": "fence", "#lkh": "holder", "#lkl": "leaseMs", "#lko": "owner", "#lkp": "pk", "#lkt": "_type",
			"#lkv": "rvn", "#paused": "paused", "#prev": "prev", "#run": "run", "#stop": "stop", "#tick": "tick", "#until": "until",
		},
		ExpressionAttributeValues: item{
			":lk1": number(1), ":lka": r.heartbeat(), ":lkb": millis(r.began), ":lkh": holder, ":lkl": number(30_000), ":lkm": number(math.MaxInt64),
			":lko": text(r.owner), ":lkt": text("LOCK"), ":lkv": text(r.acquired), ":none": object(item{}), ":now": millis(r.began), ":tick": millis(r.tick),
			":run": object(item{"l": holder, "owner": text(r.owner), "q": text(r.requestID), "s": millis(r.began), "t": millis(r.tick)}),
		},
		ReturnValues:                        types.ReturnValueAllOld,
		ReturnValuesOnConditionCheckFailure: types.ReturnValuesOnConditionCheckFailureAllOld,
	})
	if err != nil {
		return err
	}

	r.token = numberOr(out.Attributes["fence"], r.began.UnixMilli()) + 1
	r.step = numberOr(out.Attributes["step"], 0)
	r.since = time.UnixMilli(numberOr(out.Attributes["tick"], 0))
	r.working = time.Now()
	return nil
}

func (r *run) commit(ctx context.Context) error {
	lock := &types.Update{
		TableName:        new("solotick"),
		Key:              r.key(),
		UpdateExpression: new("SET #lkv = :lkv, #lka = :lka, #step = :step, #tick = :tick, #fired = :fired REMOVE #cursor, #t0"),
		ConditionExpression: new("(#lko = :lko AND #lkf = :lkf AND #lkv IN (:lkc00)) AND " +
			"((attribute_not_exists(#step) OR #step <= :known) AND (attribute_not_exists(#tick) OR #tick < :tick))"),
		ExpressionAttributeNames: map[string]string{
			"#cursor": "cursor", "#fired": "fired", "#lka": "at", "#lkf": "fence", "#lko": "owner", "#lkv": "rvn", "#step": "step", "#t0": "t0", "#tick": "tick",
		},
		ExpressionAttributeValues: item{
			":fired": millis(r.tick), ":known": number(r.step), ":lka": r.heartbeat(), ":lkc00": text(r.acquired), ":lkf": number(r.token),
			":lko": text(r.owner), ":lkv": text(r.committed), ":step": number(r.step + 1), ":tick": millis(r.tick),
		},
		ReturnValuesOnConditionCheckFailure: types.ReturnValuesOnConditionCheckFailureAllOld,
	}
	quota := &types.Update{
		TableName:                 new("shop"),
		Key:                       item{"pk": text("quota")},
		UpdateExpression:          new("SET credits = :n"),
		ExpressionAttributeValues: item{":n": number(100)},
	}

	_, err := r.db.TransactWriteItems(ctx, &dynamodb.TransactWriteItemsInput{
		ClientRequestToken: new(rand.Text()),
		TransactItems:      []types.TransactWriteItem{{Update: lock}, {Update: quota}},
	})
	return err
}

func (r *run) release(ctx context.Context) error {
	_, err := r.db.UpdateItem(ctx, &dynamodb.UpdateItemInput{
		TableName:           new("solotick"),
		Key:                 r.key(),
		UpdateExpression:    new("SET #prev = :prev REMOVE #lko, #lkl, #lkh, #lka, #run"),
		ConditionExpression: new("#lko = :lko AND #lkf = :lkf AND #lkv IN (:lkc00)"),
		ExpressionAttributeNames: map[string]string{
			"#lka": "at", "#lkf": "fence", "#lkh": "holder", "#lkl": "leaseMs", "#lko": "owner", "#lkv": "rvn", "#prev": "prev", "#run": "run",
		},
		ExpressionAttributeValues: item{
			":lkc00": text(r.committed), ":lkf": number(r.token), ":lko": text(r.owner),
			":prev": object(item{
				"e": millis(time.Now()), "f": text(lambdacontext.FunctionName), "l": text(lambdacontext.LogStreamName), "o": text("completed"),
				"owner": text(r.owner), "q": text(r.requestID), "s": millis(r.began), "t": millis(r.tick),
			}),
		},
		ReturnValues:                        types.ReturnValueAllOld,
		ReturnValuesOnConditionCheckFailure: types.ReturnValuesOnConditionCheckFailureAllOld,
	})
	return err
}

func (r *run) publishStart(ctx context.Context) error {
	return r.publish(ctx, "run started", fmt.Sprintf(`"tick_source":"rule","since":%q`, timestamp(r.since)))
}

func (r *run) publishEnd(ctx context.Context) error {
	const format = `"outcome":"completed","tick_source":"rule","since":%q,"marked":true,"committed":true,"waited_ms":%d,"worked_ms":%d,"requests":3`
	waited, worked := r.working.Sub(r.began), time.Since(r.working)
	return r.publish(ctx, "run ended", fmt.Sprintf(format, timestamp(r.since), waited.Milliseconds(), worked.Milliseconds()))
}

// publish sends an event whose detail has the given JSON fields, in addition to the common fields.
func (r *run) publish(ctx context.Context, detailType, fields string) error {
	const format = `{"version":3,"job":%q,"tick":%q,"token":%d,"holder":%q,"request_id":%q,"run_id":%q,"at":%q,"began":%q,%s,"log_stream":%[4]q}`
	now := time.Now()
	detail := fmt.Sprintf(format, r.job, timestamp(r.tick), r.token, lambdacontext.LogStreamName, r.requestID, r.id, timestamp(now), timestamp(r.began), fields)

	_, err := r.bus.PutEvents(ctx, &eventbridge.PutEventsInput{Entries: []bustypes.PutEventsRequestEntry{{
		EventBusName: new("solotick"), Source: new("solotick"), DetailType: &detailType, Detail: &detail, Time: &now,
	}}})
	return err
}

func timestamp(t time.Time) string { return t.UTC().Format(time.RFC3339Nano) }
