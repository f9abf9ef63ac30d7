package playground

import (
	"encoding/json"
	"net"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/dynamodb"
	"github.com/aws/aws-sdk-go-v2/service/dynamodb/types"

	"github.com/solotick/solotick/internal/dev/project"
	"github.com/solotick/solotick/internal/dev/project/schema"
)

// savedOptions returns options for a project with saved tables and no jobs.
func savedOptions(dir string, tables ...dynamodb.CreateTableInput) Options {
	o := Options{Listen: "127.0.0.1:0", State: dir}
	o.Tables = tables
	return o
}

func skus(t *testing.T, p *Playground, table string) string {
	t.Helper()
	out, err := p.Client.Scan(t.Context(), &dynamodb.ScanInput{TableName: &table})
	if err != nil {
		t.Fatal(err)
	}
	var all []string
	for _, item := range out.Items {
		all = append(all, item["sku"].(*types.AttributeValueMemberS).Value)
	}
	slices.Sort(all)
	return strings.Join(all, " ")
}

func items(skus ...string) (all []json.RawMessage) {
	for _, sku := range skus {
		all = append(all, json.RawMessage(`{"sku":{"S":"`+sku+`"},"at":{"N":"12345678901234567890123"}}`))
	}
	return all
}

// After a restart, saved tables are migrated to the current definitions and keep their items
// where possible.
func TestSavedTablesMigrate(t *testing.T) {
	dir := t.TempDir()
	// restart opens a playground, checks the stock table and the startup notes, and writes an item.
	restart := func(o Options, want string, wantNotes ...string) {
		t.Helper()
		p, _, err := Open(t.Context(), o)
		if err != nil {
			t.Fatal(err)
		}
		if got := skus(t, p, "stock"); got != want {
			t.Errorf("stock items = %q, want %q", got, want)
		}
		notes := p.Board.Since(0).Notes
		if len(notes) != len(wantNotes) {
			t.Errorf("notes = %q", notes)
		}
		for i, text := range wantNotes[:min(len(notes), len(wantNotes))] {
			if !strings.Contains(notes[i], text) {
				t.Errorf("note = %q, want %q", notes[i], text)
			}
		}
		if _, err := p.Client.PutItem(t.Context(), &dynamodb.PutItemInput{TableName: aws.String("stock"), Item: map[string]types.AttributeValue{
			"sku": &types.AttributeValueMemberS{Value: "written"}, "at": &types.AttributeValueMemberN{Value: "7"}, "by": &types.AttributeValueMemberBOOL{Value: true},
		}}); err != nil && !strings.Contains(err.Error(), "Type mismatch for Index Key by") {
			t.Error(err)
		}
		if err := p.Close(t.Context()); err != nil {
			t.Error(err)
		}
	}
	const restored = "Restored the saved tables"
	o := savedOptions(dir, tableOf("stock", "sku"))
	o.Items = schema.Items{"stock": items("a", "b")}
	restart(o, "a b")
	restart(o, "a b written", restored)

	o.Items = schema.Items{"stock": items("c")}
	restart(o, "a b written", restored, "--items seed data for stock changed. Run `solotick up --fresh`")
	o.Fresh = true
	restart(o, "c")
	o.Fresh = false

	index := func(attribute string, kind types.ScalarAttributeType) {
		in := tableOf("stock", "sku")
		in.AttributeDefinitions = append(in.AttributeDefinitions, types.AttributeDefinition{AttributeName: &attribute, AttributeType: kind})
		in.GlobalSecondaryIndexes = []types.GlobalSecondaryIndex{{
			IndexName: aws.String("other"), Projection: &types.Projection{ProjectionType: types.ProjectionTypeAll},
			KeySchema: []types.KeySchemaElement{{AttributeName: &attribute, KeyType: types.KeyTypeHash}},
		}}
		o.Tables = []dynamodb.CreateTableInput{in}
	}
	index("at", "N")
	restart(o, "c written", restored)
	index("by", "S")
	snapshot := copyDir(t, dir)
	restart(o, "c", restored, "indexes of table stock changed. Dropped 1 of its 2 items")

	o = savedOptions(snapshot, tableOf("stock", "sku"), tableOf("orders", "sku"))
	o.Tables[0].KeySchema = append(o.Tables[0].KeySchema, types.KeySchemaElement{AttributeName: aws.String("at"), KeyType: types.KeyTypeRange})
	o.Tables[0].AttributeDefinitions = append(o.Tables[0].AttributeDefinitions, types.AttributeDefinition{AttributeName: aws.String("at"), AttributeType: "N"})
	o.Items = schema.Items{"stock": items("d"), "orders": items("o")}
	restart(o, "d", restored, "from sku (S) to sku (S) and at (N).")

	o = savedOptions(snapshot)
	restart(o, "d written", restored, "No schema defines orders and stock")
	restart(o, "d written", restored)
}

func copyDir(t *testing.T, dir string) string {
	t.Helper()
	to := filepath.Join(t.TempDir(), "copy")
	if err := os.CopyFS(to, os.DirFS(dir)); err != nil {
		t.Fatal(err)
	}
	return to
}

func TestTableAddedAtRuntimeIsSeeded(t *testing.T) {
	dir := t.TempDir()
	table := func(name string) dynamodb.CreateTableInput {
		return dynamodb.CreateTableInput{
			TableName: &name, BillingMode: types.BillingModePayPerRequest,
			AttributeDefinitions: []types.AttributeDefinition{{AttributeName: aws.String("sku"), AttributeType: types.ScalarAttributeTypeS}},
			KeySchema:            []types.KeySchemaElement{{AttributeName: aws.String("sku"), KeyType: types.KeyTypeHash}},
		}
	}
	p, _, err := Open(t.Context(), savedOptions(dir, table("stock")))
	if err != nil {
		t.Fatal(err)
	}
	change := project.Change{Tables: []dynamodb.CreateTableInput{table("orders")}, Items: schema.Items{"orders": items("A1", "B1")}}
	if err := p.addTables(t.Context(), change.Tables, change.Items); err != nil {
		t.Error(err)
	}
	if got := skus(t, p, "orders"); got != "A1 B1" {
		t.Errorf("items in the new table = %q, want A1 B1", got)
	}
	if err := p.Close(t.Context()); err != nil {
		t.Error(err)
	}
	o := savedOptions(dir, table("stock"), table("orders"))
	o.Items = change.Items
	if p, _, err = Open(t.Context(), o); err != nil {
		t.Fatal(err)
	}
	defer p.Close(t.Context())
	if notes := p.Board.Since(0).Notes; len(notes) != 1 || skus(t, p, "orders") != "A1 B1" {
		t.Errorf("after a restart: items %q, notes %q", skus(t, p, "orders"), notes)
	}
}

// Close deletes tables created at an external endpoint, including tables added after startup.
func TestAddedTableIsDeletedFromEndpoint(t *testing.T) {
	at, _, err := Open(t.Context(), savedOptions(""))
	if err != nil {
		t.Fatal(err)
	}
	defer at.Close(t.Context())
	o := savedOptions("")
	o.Endpoint = at.URL
	p, _, err := Open(t.Context(), o)
	if err != nil {
		t.Fatal(err)
	}
	table := dynamodb.CreateTableInput{
		TableName: aws.String("orders"), BillingMode: types.BillingModePayPerRequest,
		AttributeDefinitions: []types.AttributeDefinition{{AttributeName: aws.String("sku"), AttributeType: types.ScalarAttributeTypeS}},
		KeySchema:            []types.KeySchemaElement{{AttributeName: aws.String("sku"), KeyType: types.KeyTypeHash}},
	}
	if err := p.addTables(t.Context(), []dynamodb.CreateTableInput{table}, nil); err != nil || skus(t, at, "orders") != "" {
		t.Errorf("the table was not created: %v", err)
	}
	if err := p.Close(t.Context()); err != nil {
		t.Error(err)
	}
	if left, err := at.Client.ListTables(t.Context(), &dynamodb.ListTablesInput{}); err != nil || slices.Contains(left.TableNames, "orders") {
		t.Errorf("remaining tables: %v, %v", left.TableNames, err)
	}
}

// A second playground in the same project gets separate tables and another address.
func TestTwoPlaygroundsInOneProject(t *testing.T) {
	o := savedOptions(t.TempDir(), tableOf("stock", "sku"))
	o.Listen, o.Root = "", filepath.Join(t.TempDir(), "acme")
	o.Items = schema.Items{"stock": items("a")}
	first, _ := mustOpen(t, o)
	if own := "http://" + defaultAddress(o.Root, 0); first.URL != own || first.Board.Since(0).Name != "acme" {
		t.Errorf("%s of %q, want %s", first.URL, first.Board.Since(0).Name, own)
	}
	if _, err := first.Client.DeleteItem(t.Context(), &dynamodb.DeleteItemInput{TableName: aws.String("stock"), Key: map[string]types.AttributeValue{"sku": &types.AttributeValueMemberS{Value: "a"}}}); err != nil {
		t.Fatal(err)
	}
	second, _ := mustOpen(t, o)
	notes := strings.Join(second.Board.Since(0).Notes, "\n")
	if skus(t, second, "stock") != "a" || skus(t, first, "stock") != "" || second.URL == first.URL ||
		!strings.Contains(notes, "in use by solotick up at "+first.URL) || !strings.Contains(notes, "is taken, so the web UI is at "+second.server.URL[7:]) {
		t.Errorf("%s: items %q, notes %s", second.URL, skus(t, second, "stock"), notes)
	}
}

func TestDefaultAddress(t *testing.T) {
	seen := map[string]bool{}
	for _, root := range []string{"/src/acme", "/src/acme-fix", "/src/other"} {
		address := defaultAddress(root, 0)
		if address != defaultAddress(root, 0) || seen[address] {
			t.Errorf("defaultAddress(%q) = %s", root, address)
		}
		seen[address] = true
		if _, port, err := net.SplitHostPort(address); err != nil || len(port) != 5 || port[0] != '2' {
			t.Errorf("defaultAddress(%q) = %s", root, address)
		}
	}
}
