package operator

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/dynamodb"

	"github.com/solotick/solotick/internal/deployed/attribute"
	"github.com/solotick/solotick/lockkit"
	"github.com/solotick/solotick/lockkit/singleton/control"
)

// Similar returns the locks with a similar name to the one that was looked for, the most
// similar first, if the table has none of that name: it takes any name for a job, so a typing
// error pauses a job that does not exist, or runs a command beside the one that it should
// exclude. It is nil if there is one, and for the jobs of a stack, whose names are known; it
// is empty if no name is similar, or if the names cannot be read.
func (c *Client) Similar(ctx context.Context, seen control.State) []string {
	if seen.Exists || c.stack != "" {
		return nil
	}
	return similarTo(seen.Job, c.lockNames(ctx))
}

// SimilarTo is Similar for a name that nobody has looked for yet; nil also if that cannot
// be read.
func (c *Client) SimilarTo(ctx context.Context, name string) []string {
	if c.stack != "" {
		return nil
	}
	seen, err := c.Look(ctx, name)
	if err != nil {
		return nil
	}
	return c.Similar(ctx, seen)
}

// NoLock says in a sentence what Similar has found; "" if there is a lock.
func (c *Client) NoLock(similar []string) string {
	if similar == nil {
		return ""
	}
	text := fmt.Sprintf("The table %q had no lock of that name", c.manifest.Table.Name)
	if len(similar) > 0 {
		text += "; similar names: " + strings.Join(similar, ", ")
	}
	return text + "."
}

// What the names may cost: one page of a scan, which is 1 MB or 128 read units at most.
const (
	maxNames     = 1000
	namesTimeout = 3 * time.Second // else they are done without
)

// lockNames returns the names of the table's locks, as far as one page has them. They are a
// help only: a role that may not scan goes without.
func (c *Client) lockNames(ctx context.Context) []string {
	const some = "x"
	key, err := c.locks.Key(some)
	if err != nil {
		return nil
	}
	t := c.manifest.Table
	of, _ := attribute.Text(key[t.PartitionKey])
	prefix := strings.TrimSuffix(of, some)
	ctx, cancel := context.WithTimeout(ctx, namesTimeout)
	defer cancel()
	out, err := c.aws.dynamoDB().Scan(ctx, &dynamodb.ScanInput{
		TableName: &t.Name, Limit: aws.Int32(maxNames),
		FilterExpression: aws.String("begins_with(#pk, :lock)"), ProjectionExpression: aws.String("#pk"),
		ExpressionAttributeNames:  map[string]string{"#pk": t.PartitionKey},
		ExpressionAttributeValues: lockkit.Item{":lock": attribute.String(prefix)},
	}, func(o *dynamodb.Options) { o.Retryer = aws.NopRetryer{} })
	if err != nil {
		return nil
	}
	var names []string
	for _, item := range out.Items {
		name, _ := attribute.Text(item[t.PartitionKey])
		names = append(names, strings.TrimPrefix(name, prefix))
	}
	return names
}

const (
	maxSimilar = 3 // names that are suggested
	maxTypos   = 3 // in a long one
)

// similarTo returns the few names that somebody may have meant, the most likely first: a
// typing error in every fourth letter at most, whatever their case.
func similarTo(name string, names []string) []string {
	var found [maxTypos + 1][]string // by the number of typing errors
	wrote := []rune(strings.ToLower(name))
	for _, other := range slices.Sorted(slices.Values(names)) {
		meant := []rune(strings.ToLower(other))
		most := min((max(len(wrote), len(meant))+1)/4, maxTypos)
		if n := distance(wrote, meant, most); n <= most && other != name {
			found[n] = append(found[n], other)
		}
	}
	similar := append([]string{}, slices.Concat(found[:]...)...)
	return similar[:min(len(similar), maxSimilar)]
}

// distance counts the letters that are wrong, missing, too many or swapped with their
// neighbour (the optimal string alignment distance). Above most it is any higher number.
func distance(a, b []rune, most int) int {
	d := make([][]int, len(a)+1) // between the first i letters of a and the first j of b
	for i := range d {
		d[i] = make([]int, len(b)+1)
		for j := range d[i] {
			switch {
			case i == 0 || j == 0:
				d[i][j] = i + j
			case a[i-1] == b[j-1]:
				d[i][j] = d[i-1][j-1]
			default:
				d[i][j] = 1 + min(d[i-1][j-1], d[i-1][j], d[i][j-1])
				if i > 1 && j > 1 && a[i-1] == b[j-2] && a[i-2] == b[j-1] {
					d[i][j] = min(d[i][j], d[i-2][j-2]+1)
				}
			}
		}
		if i > 0 && min(slices.Min(d[i-1]), slices.Min(d[i])) > most {
			return most + 1
		}
	}
	return d[len(a)][len(b)]
}
