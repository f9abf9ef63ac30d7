package playground

import (
	"context"
	"crypto/rand"
	"crypto/sha256"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/dynamodb"
	"github.com/aws/aws-sdk-go-v2/service/dynamodb/types"

	"github.com/solotick/solotick/internal/dev/endpoint"
	"github.com/solotick/solotick/internal/dev/playground/state"
	"github.com/solotick/solotick/internal/dev/project/schema"
	"github.com/solotick/solotick/lockkit"
	"github.com/solotick/solotick/lockkit/locktest"
)

// The attributes of the lock table.
const (
	partitionKey = "pk"
	sortKey      = "sk"
	ttlAttribute = "expires"
)

var lockOptions = []lockkit.Option{lockkit.WithKeys(partitionKey, sortKey), lockkit.WithTTL(ttlAttribute, 0)}

// tables are those that the functions use.
type tables struct {
	all      []dynamodb.CreateTableInput
	endpoint string   // the URL of the user's DynamoDB, or ""
	created  []string // at that endpoint, to be deleted at the end
}

// newTables adds the lock table to those of the jobs, and one for the locks of played dates.
// They have unique names at the user's endpoint, which others may use too.
func newTables(own []dynamodb.CreateTableInput, endpoint string) (t tables, locks string) {
	locks = "locks"
	if endpoint != "" {
		locks = "solotick-locks-" + strings.ToLower(rand.Text()[:8])
	} else if slices.ContainsFunc(own, func(in dynamodb.CreateTableInput) bool {
		return *in.TableName == locks || *in.TableName == forDates(locks)
	}) {
		locks = "solotick-locks"
	}
	text := func(name string) types.AttributeDefinition {
		return types.AttributeDefinition{AttributeName: aws.String(name), AttributeType: types.ScalarAttributeTypeS}
	}
	t = tables{endpoint: endpoint, all: slices.Clone(own)}
	for _, name := range []string{locks, forDates(locks)} {
		t.all = append(t.all, dynamodb.CreateTableInput{
			TableName: aws.String(name), BillingMode: types.BillingModePayPerRequest,
			AttributeDefinitions: []types.AttributeDefinition{text(partitionKey), text(sortKey)},
			KeySchema:            []types.KeySchemaElement{{AttributeName: aws.String(partitionKey), KeyType: types.KeyTypeHash}, {AttributeName: aws.String(sortKey), KeyType: types.KeyTypeRange}},
		})
	}
	return t, locks
}

// create makes the missing ones of these tables at the user's endpoint.
func (t *tables) create(ctx context.Context, client *dynamodb.Client, tables []dynamodb.CreateTableInput) error {
	for _, in := range tables {
		if err := ctx.Err(); err != nil {
			return err
		}
		// A request without an answer would leave a table that is not deleted at the end.
		sent, cancel := context.WithTimeout(context.WithoutCancel(ctx), endpoint.AnswerWithin)
		_, err := client.CreateTable(sent, &in)
		cancel()
		if _, exists := errors.AsType[*types.ResourceInUseException](err); exists {
			continue // the user's own, with its items
		}
		if err == nil {
			t.created = append(t.created, *in.TableName)
			wait := dynamodb.NewTableExistsWaiter(client, func(o *dynamodb.TableExistsWaiterOptions) {
				o.MinDelay, o.MaxDelay = 100*time.Millisecond, time.Second
			})
			err = wait.Wait(ctx, &dynamodb.DescribeTableInput{TableName: in.TableName}, time.Minute)
		}
		if err != nil {
			return fmt.Errorf("create table %s at %s (DYNAMODB_ENDPOINT): %w; expected a DynamoDB that lets everybody make tables, such as DynamoDB Local", *in.TableName, t.endpoint, err)
		}
	}
	return nil
}

// drop deletes the tables that create has made.
func (t *tables) drop(ctx context.Context, client *dynamodb.Client) error {
	ctx, cancel := context.WithTimeout(ctx, endpoint.AnswerWithin)
	defer cancel()
	var left []string
	var why error
	for _, table := range t.created {
		_, err := client.DeleteTable(ctx, &dynamodb.DeleteTableInput{TableName: aws.String(table)})
		if _, missing := errors.AsType[*types.ResourceNotFoundException](err); err != nil && !missing {
			left, why = append(left, table), err
		}
	}
	if why != nil {
		return &leftTablesError{fmt.Sprintf("left at %s, unless it keeps tables in memory: %s (%s); delete what is there", t.endpoint, strings.Join(left, " and "), endpoint.ReasonOf(why))}
	}
	return nil
}

// leftTablesError names the tables that could not be deleted.
type leftTablesError struct{ text string }

func (e *leftTablesError) Error() string { return e.text }

// openTables makes the tables in memory, before any request is answered: the saved ones, and
// new ones with the items that the repository has for them.
func (p *Playground) openTables(ctx context.Context, db *locktest.DB) error {
	if err := p.loadTables(db); err != nil {
		return err
	}
	m := memoryTables{db: db, client: db.Client(), items: p.options.Items, defined: map[string]state.Table{}, warn: p.warn}
	if p.saved != nil {
		m.defined = p.saved.Tables
	}
	if err := m.defineAll(ctx, p.tables.all); err != nil {
		return err
	}
	m.warnOfChanges(p.tables.all)
	if err := m.enableTTL(ctx, p.Locks, ttlAttribute); err != nil {
		return err
	}
	if p.saved == nil {
		return nil
	}
	err := p.saved.Save(func(err error) {
		text := "From now on the tables are not kept for the next time: " + err.Error() + ". Make room, and they are within a minute."
		p.Board.AddNote(text)
		p.printNote(text) // at once: this may come from beside the start, which has the notes
	})
	if err != nil {
		p.warn("The tables are not kept for the next time: " + err.Error())
		err = p.saved.Close()
		p.saved = nil
	}
	return err
}

// loadTables puts the saved tables into the DB.
func (p *Playground) loadTables(db *locktest.DB) (err error) {
	if p.options.State == "" {
		return nil
	}
	p.saved, err = state.Open(p.options.State, db, p.options.Fresh)
	if errors.Is(err, state.ErrDamaged) {
		return err
	}
	if used, is := errors.AsType[*state.InUseError](err); is {
		p.warn(fmt.Sprintf("Here the tables begin anew, and are not kept for the next time: %v.", used))
		return nil
	}
	if err != nil { // such as a home folder that is read-only
		p.warn("The tables are not kept for the next time: " + err.Error())
		return nil //nolint:nilerr // the playground works without them
	}
	if p.saved.Loaded {
		p.warn(fmt.Sprintf("The tables go on from the last time, and began %s. `solotick up --fresh` begins anew.", p.saved.Since.Local().Format("on 2 January 2006 at 15:04")))
	}
	return nil
}

// addTables makes tables that are new in the repository.
func (p *Playground) addTables(ctx context.Context, tables []dynamodb.CreateTableInput, items schema.Items) error {
	db := p.Endpoint.Memory()
	if db == nil {
		return p.tables.create(ctx, p.Client, tables)
	}
	m := memoryTables{db: db, client: db.Client(), items: items, defined: map[string]state.Table{}, warn: p.warn}
	if err := m.defineAll(ctx, tables); err != nil || p.saved == nil {
		return err
	}
	return p.saved.Define(m.defined)
}

// releaseDeadLocks releases the locks of processes that ended with the playground before, so
// that nobody waits for the end of their leases. Other holders may still be at work.
func (p *Playground) releaseDeadLocks(ctx context.Context) error {
	if p.saved == nil || !p.saved.Loaded {
		return nil
	}
	const why = "its process ended with the playground before"
	until := time.Now().Add(time.Second) // for processes that were killed a moment ago
	for _, j := range p.jobs().current {
		lock, err := p.controls.Look(ctx, j.Spec.Name)
		if err != nil {
			return err
		}
		// Whoever played dates has ended, because this playground has the folder.
		if !lock.Held() || lock.Holder != datesHolder && !p.saved.IsDead(lock.Holder, until) {
			continue
		}
		if err := p.controls.Release(ctx, lock, "solotick up", why); err != nil {
			return err
		}
		p.Board.Say(j.Spec.Name, "", "the lock is free: "+why)
	}
	return nil
}

// memoryTables gives the tables in memory the definitions that the repository has now.
type memoryTables struct {
	db      *locktest.DB
	client  *dynamodb.Client
	items   schema.Items           // of new tables
	defined map[string]state.Table // as the repository defined them before, and now
	warn    func(string)
}

func (m *memoryTables) defineAll(ctx context.Context, tables []dynamodb.CreateTableInput) error {
	for _, in := range tables {
		if err := m.define(ctx, in); err != nil {
			return fmt.Errorf("table %s: %s", *in.TableName, endpoint.ReasonOf(err))
		}
	}
	return nil
}

// define makes a table that is new, or has another key than before. Any other one keeps its
// items.
func (m *memoryTables) define(ctx context.Context, in dynamodb.CreateTableInput) error {
	name := *in.TableName
	before, known := m.defined[name]
	now := state.Table{Key: keyOf(in), Form: checksum(in), Items: before.Items}
	_, err := m.client.DescribeTable(ctx, &dynamodb.DescribeTableInput{TableName: &name})
	_, missing := errors.AsType[*types.ResourceNotFoundException](err)
	switch {
	case err != nil && !missing:
		return err
	case missing || known && before.Key != now.Key: // as on AWS
		if !missing {
			m.warn(fmt.Sprintf("Table %s has another key than before, so it begins anew: %s, and not %s.", name, now.Key, before.Key))
		}
		now.Items = checksum(m.items[name])
		err = errors.Join(m.create(ctx, in, !missing), m.items.Put(m.db, name))
	case before.Form != now.Form:
		err = m.replaceIndexes(ctx, in)
	}
	m.defined[name] = now
	return err
}

// create makes a table, in the place of one that exists.
func (m *memoryTables) create(ctx context.Context, in dynamodb.CreateTableInput, exists bool) error {
	if exists {
		if _, err := m.client.DeleteTable(ctx, &dynamodb.DeleteTableInput{TableName: in.TableName}); err != nil {
			return err
		}
	}
	_, err := m.client.CreateTable(ctx, &in)
	return err
}

// replaceIndexes makes a table anew with its items, without those that do not fit an index.
func (m *memoryTables) replaceIndexes(ctx context.Context, in dynamodb.CreateTableInput) error {
	ttl, err := m.client.DescribeTimeToLive(ctx, &dynamodb.DescribeTimeToLiveInput{TableName: in.TableName})
	if err != nil {
		return err
	}
	var items []map[string]types.AttributeValue
	for pages := dynamodb.NewScanPaginator(m.client, &dynamodb.ScanInput{TableName: in.TableName}); pages.HasMorePages(); {
		page, err := pages.NextPage(ctx)
		if err != nil {
			return err
		}
		items = append(items, page.Items...)
	}
	if err := m.create(ctx, in, true); err != nil {
		return err
	}
	if attribute := ttl.TimeToLiveDescription.AttributeName; attribute != nil {
		if err := m.enableTTL(ctx, *in.TableName, *attribute); err != nil {
			return err
		}
	}
	var misfits []error
	for _, item := range items {
		if err := m.db.Put(*in.TableName, item); err != nil {
			misfits = append(misfits, err)
		}
	}
	if misfits != nil {
		m.warn(fmt.Sprintf("Table %s has other indexes than before, and %d of its %d items are left out, because they do not fit: %v", *in.TableName, len(misfits), len(items), misfits[0]))
	}
	return nil
}

func (m *memoryTables) enableTTL(ctx context.Context, table, attribute string) error {
	ttl, err := m.client.DescribeTimeToLive(ctx, &dynamodb.DescribeTimeToLiveInput{TableName: &table})
	if err != nil || ttl.TimeToLiveDescription.TimeToLiveStatus == types.TimeToLiveStatusEnabled {
		return err
	}
	_, err = m.client.UpdateTimeToLive(ctx, &dynamodb.UpdateTimeToLiveInput{
		TableName: &table, TimeToLiveSpecification: &types.TimeToLiveSpecification{AttributeName: &attribute, Enabled: aws.Bool(true)},
	})
	return err
}

// warnOfChanges says where saved tables differ from what the user may expect: the files have
// other items than a table began with, or no schema has a table any more.
func (m *memoryTables) warnOfChanges(tables []dynamodb.CreateTableInput) {
	var changed, removed []string
	for _, name := range slices.Sorted(maps.Keys(m.defined)) {
		if !slices.ContainsFunc(tables, func(in dynamodb.CreateTableInput) bool { return *in.TableName == name }) {
			removed = append(removed, name)
			delete(m.defined, name)
		} else if m.items[name] != nil && m.defined[name].Items != checksum(m.items[name]) {
			changed = append(changed, name)
		}
	}
	if changed != nil {
		m.warn(fmt.Sprintf("The file of --items has other items now than %s began with: `solotick up --fresh` begins with them.", strings.Join(changed, " and ")))
	}
	if removed != nil {
		m.warn(fmt.Sprintf("No schema has %s any more. What was there stays until `solotick up --fresh`.", strings.Join(removed, " and ")))
	}
}

// keyOf describes the key of a table, such as "id (S) and at (N)".
func keyOf(in dynamodb.CreateTableInput) string {
	var parts []string
	for _, k := range in.KeySchema {
		for _, a := range in.AttributeDefinitions {
			if *a.AttributeName == *k.AttributeName {
				parts = append(parts, fmt.Sprintf("%s (%s)", *a.AttributeName, a.AttributeType))
			}
		}
	}
	return strings.Join(parts, " and ")
}

// checksum tells a changed value from an unchanged one. It is saved with the tables.
func checksum(value any) string {
	text, err := json.Marshal(value)
	if err != nil {
		panic(err) // it came from JSON
	}
	return fmt.Sprintf("%.8x", sha256.Sum256(text))
}
