package samples_test

import (
	"context"
	"encoding/json"
	"fmt"
	"sync"
	"testing"

	"github.com/aws/aws-sdk-go-v2/service/dynamodb"
	"github.com/aws/aws-sdk-go-v2/service/dynamodb/types"

	"github.com/solotick/solotick"
	"github.com/solotick/solotick/lockkit"
	"github.com/solotick/solotick/lockkit/singleton"
	"github.com/solotick/solotick/lockkit/singleton/singletontest"
)

func remindUsers(ctx context.Context, run *solotick.Run, db *dynamodb.Client, send func(ctx context.Context, user, idempotencyKey string) error) error {
	return solotick.Items(ctx, run, solotick.Loop[string]{
		ListPage: func(ctx context.Context, token string) ([]string, string, error) {
			return scanUsers(ctx, run, db, token)
		},
		Partitioned: true, // Segment selects the partition, so Items must not filter again
		Key:         func(user string) string { return user },
		Handle:      send,
	})
}

// scanUsers returns a page of the run's segment. The filter can leave a page empty.
func scanUsers(ctx context.Context, run *solotick.Run, db *dynamodb.Client, token string) (users []string, next string, err error) {
	var start solotick.Key
	if token != "" {
		if err := json.Unmarshal([]byte(token), &start); err != nil {
			return nil, "", err
		}
	}
	page, err := db.Scan(ctx, &dynamodb.ScanInput{
		TableName: new("users"), ExclusiveStartKey: start,
		Limit:   new(int32(100)), // a page of up to 200 items always fits in the cursor
		Segment: new(int32(run.Partition)), TotalSegments: new(int32(run.Partitions)),
		FilterExpression:          new("optIn = :yes"),
		ExpressionAttributeValues: map[string]types.AttributeValue{":yes": &types.AttributeValueMemberBOOL{Value: true}},
	})
	if err != nil {
		return nil, "", err
	}
	for _, item := range page.Items {
		users = append(users, item["id"].(*types.AttributeValueMemberS).Value)
	}
	if len(page.LastEvaluatedKey) == 0 {
		return users, "", nil // an empty token ends the list
	}
	key, err := json.Marshal(solotick.Key(page.LastEvaluatedKey))
	return users, string(key), err
}

// Each segment has several pages, and most of its users have not opted in. Each partition's process dies
// once, after it has sent a reminder.
func TestScanSampleRemindsEachUserDespiteKills(t *testing.T) {
	const users, optedIn = 1000, 20
	for _, partitions := range []int{0, 4} {
		singletontest.Test(t, func(w *singletontest.World) {
			w.CreateTable("users", "id", "")
			for i := range users {
				w.Put("users", lockkit.Item{
					"id": &types.AttributeValueMemberS{Value: fmt.Sprint("user-", i)}, "optIn": &types.AttributeValueMemberBOOL{Value: i < optedIn},
				})
			}
			var mu sync.Mutex
			sent, killed, mails := map[[2]string]bool{}, map[int]bool{}, 0
			program := func(p *singletontest.Process) singleton.Work {
				return func(ctx context.Context, run *solotick.Run) error {
					return remindUsers(ctx, run, p.Client(), func(_ context.Context, user, key string) error {
						mu.Lock()
						defer mu.Unlock()
						sent[[2]string{user, key}] = true
						mails++
						if !killed[run.Partition] {
							killed[run.Partition] = true
							p.Kill()
						}
						return nil
					})
				}
			}
			spec := hourly
			spec.Partitions = partitions
			w.Finish(spec, program, singletontest.At(tick))
			if !w.Completed(spec.Name).Equal(tick) || len(sent) != optedIn || mails != optedIn+max(partitions, 1) {
				w.T.Errorf("%d partitions: completed %s; %d mails with %d users and keys", partitions, w.Completed(spec.Name), mails, len(sent))
			}
		})
	}
}
