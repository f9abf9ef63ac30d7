package invoke

import (
	"context"
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/aws/aws-sdk-go-v2/service/dynamodb"

	"github.com/solotick/solotick/internal/deployed/dynamojson"
)

// contents are the items of tables.
type contents map[string][]dynamojson.Item

func contentsOf(ctx context.Context, client *dynamodb.Client, tables []dynamodb.CreateTableInput) (contents, error) {
	all := contents{}
	for _, table := range tables {
		for pages := dynamodb.NewScanPaginator(client, &dynamodb.ScanInput{TableName: table.TableName}); pages.HasMorePages(); {
			page, err := pages.NextPage(ctx)
			if err != nil {
				return nil, err
			}
			for _, item := range page.Items {
				all[*table.TableName] = append(all[*table.TableName], dynamojson.FromSDK(item))
			}
		}
	}
	return all, nil
}

// attribute is one of all items of a table.
type attribute struct{ table, name string }

func (a attribute) String() string { return a.name + " of " + a.table }

// changing are the attributes that have other values in b than in a: times and random numbers,
// where two runs have done the same.
func changing(a, b contents) (all []attribute) {
	known := map[attribute]bool{}
	for _, tables := range []contents{a, b} {
		for table, items := range tables {
			for _, item := range items {
				for name := range item {
					known[attribute{table, name}] = true
				}
			}
		}
	}
	for of := range known {
		if !slices.Equal(a.values(of), b.values(of)) {
			all = append(all, of)
		}
	}
	slices.SortFunc(all, func(x, y attribute) int { return strings.Compare(x.String(), y.String()) })
	return all
}

// values are those of an attribute in all items, sorted.
func (c contents) values(of attribute) (all []string) {
	for _, item := range c[of.table] {
		all = append(all, text(item[of.name]))
	}
	slices.Sort(all)
	return all
}

func text(value any) string {
	written, _ := json.Marshal(value) //nolint:errchkjson // what was read has a JSON form
	return string(written)
}

// difference says what is in got and not in want, or the other way round, but for some
// attributes; "": nothing.
func difference(want, got contents, but []attribute) string {
	var found []string
	for _, table := range slices.Sorted(maps.Keys(merged(want, got))) {
		more, less := got.items(table, but), want.items(table, but)
		for item, n := range less {
			both := min(n, more[item])
			less[item], more[item] = n-both, more[item]-both
		}
		for _, side := range []struct {
			has   string
			items map[string]int
		}{{"has", more}, {"lacks", less}} {
			for _, item := range slices.Sorted(maps.Keys(side.items)) {
				if side.items[item] > 0 {
					found = append(found, fmt.Sprintf("%s %s %.300s", table, side.has, item))
				}
			}
		}
	}
	const most = 4
	if more := len(found) - most; more > 0 {
		found = append(found[:most], fmt.Sprintf("%d more", more))
	}
	return strings.Join(found, ", ")
}

func merged(a, b contents) contents {
	all := maps.Clone(a)
	maps.Copy(all, b)
	return all
}

// items are those of a table without some attributes, with how many there are of each.
func (c contents) items(table string, but []attribute) map[string]int {
	all := map[string]int{}
	for _, item := range c[table] {
		item = maps.Clone(item)
		maps.DeleteFunc(item, func(name string, _ *dynamojson.Value) bool { return slices.Contains(but, attribute{table, name}) })
		all[text(item)]++
	}
	return all
}
