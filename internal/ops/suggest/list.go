package suggest

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/aws/aws-sdk-go-v2/service/dynamodb"

	"github.com/solotick/solotick/internal/base/attribute"
	"github.com/solotick/solotick/internal/base/lockitem"
	"github.com/solotick/solotick/lockkit"
	"github.com/solotick/solotick/lockkit/singleton/job"
)

// A table can hold millions of other items, or a lock for each customer.
const (
	maxListPages = 10 // of 1 MB each
	maxListed    = 1000
)

// List scans the table for locks, and returns their names with the held locks first. It omits the partitions
// of a listed job. If locks may be missing, partial says why.
func (l *Locks) List(ctx context.Context) (names []string, partial string, _ error) {
	in, prefix := l.scanInput()
	pages := dynamodb.NewScanPaginator(l.Client, in)
	isHeld := map[string]bool{}
	for n := 0; n < maxListPages && pages.HasMorePages(); n++ {
		page, err := pages.NextPage(ctx)
		if err != nil {
			return nil, "", err
		}
		for _, item := range page.Items {
			isHeld[l.nameOf(item, prefix)] = item[lockitem.AttrOwner] != nil
		}
	}

	names = heldFirst(isHeld)
	var limits []string
	if pages.HasMorePages() {
		limits = append(limits, fmt.Sprintf("the scan stopped after %d MB of the table", maxListPages))
	}
	if len(names) > maxListed {
		limits = append(limits, fmt.Sprintf("only %d of the %d locks found are shown", maxListed, len(names)))
		names = names[:maxListed]
	}
	return names, strings.Join(limits, ", and "), nil
}

// heldFirst sorts the names of locks. A job's status covers its partitions, so their names are omitted.
func heldFirst(isHeld map[string]bool) []string {
	var held, free []string
	for _, name := range slices.Sorted(maps.Keys(isHeld)) {
		jobName, _, isPartition := job.SplitPartitionLock(name)
		_, jobListed := isHeld[jobName]
		switch {
		case isPartition && jobListed:
		case isHeld[name]:
			held = append(held, name)
		default:
			free = append(free, name)
		}
	}
	return append(held, free...)
}

// scanInput returns a request for each lock's partition key and owner, and the prefix of those keys.
func (l *Locks) scanInput() (in *dynamodb.ScanInput, prefix string) {
	const placeholder = "x"
	key, _ := l.Locks.Key(placeholder) // the name is valid
	partitionKey, _ := attribute.Text(key[l.Table.PartitionKey])
	prefix = strings.TrimSuffix(partitionKey, placeholder)

	in = &dynamodb.ScanInput{
		TableName:                 &l.Table.Name,
		FilterExpression:          new("begins_with(#pk, :prefix) AND #pk <> :prefix"),
		ProjectionExpression:      new("#pk, #owner"),
		ExpressionAttributeNames:  map[string]string{"#pk": l.Table.PartitionKey, "#owner": lockitem.AttrOwner},
		ExpressionAttributeValues: lockkit.Item{":prefix": attribute.String(prefix)},
	}
	if sortKey := l.Table.SortKey; sortKey != "" {
		*in.FilterExpression += " AND #sk = :sk"
		in.ExpressionAttributeNames["#sk"] = sortKey
		in.ExpressionAttributeValues[":sk"] = key[sortKey]
	}
	return in, prefix
}

func (l *Locks) nameOf(item lockkit.Item, prefix string) string {
	key, _ := attribute.Text(item[l.Table.PartitionKey])
	return strings.TrimPrefix(key, prefix)
}
