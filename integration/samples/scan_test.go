package samples

import (
	"context"
	"fmt"
	"sync"
	"testing"

	"github.com/aws/aws-sdk-go-v2/service/dynamodb/types"

	"github.com/solotick/solotick"
	"github.com/solotick/solotick/lockkit"
	"github.com/solotick/solotick/lockkit/singleton"
	"github.com/solotick/solotick/lockkit/singleton/singletontest"
)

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
