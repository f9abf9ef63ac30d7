// Package schema reads which tables the functions of a repository work on: from what the
// AWS command line takes and answers, or from a template.
package schema

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"slices"

	"github.com/aws/aws-sdk-go-v2/service/dynamodb"
	"github.com/aws/aws-sdk-go-v2/service/dynamodb/types"

	"github.com/solotick/solotick/internal/toolkit/textfile"
	"github.com/solotick/solotick/lockkit/dynamotest"
)

// Schema is what files say.
type Schema struct {
	Tables []dynamodb.CreateTableInput
	Jobs   map[string]Job // by their names, where a template deploys them
	// Variables lead to the same table in all functions of a template that have them.
	Variables map[string]string
	// Skipped describes the parts of a template that may have schedules but yield no job.
	Skipped []string
	// References are the IDs of the templates' parameters and resources.
	References []string
}

const expected = "expected the JSON that `aws dynamodb create-table --cli-input-json` takes or that describe-table answers, or a template such as template.yaml or cdk.out/STACK.template.json"

// Read reads the text of a file: a template, or one or more tables, behind each other or in
// an array.
func Read(text []byte) (Schema, error) { return ReadWith(text, nil) }

// ReadWith is like [Read], with values for a template's parameters, resources and attributes.
func ReadWith(text []byte, parameters map[string]string) (Schema, error) {
	var s Schema
	if !isJSON(text) {
		var err error
		if text, err = fromYAML(text); err != nil {
			return Schema{}, err
		}
	}
	if err := values(text, func(value json.RawMessage) error { return s.read(value, parameters) }, expected); err != nil {
		return Schema{}, err
	}
	if s.Tables == nil && s.Jobs == nil && s.Skipped == nil {
		return Schema{}, errors.New("no table is in it; " + expected)
	}
	db := dynamotest.New()
	for _, t := range s.Tables {
		if err := create(db, t); err != nil {
			return Schema{}, err
		}
	}
	return s, nil
}

// create makes a table as DynamoDB does, which refuses one that lacks something.
func create(db *dynamotest.DB, t dynamodb.CreateTableInput) error {
	if err := db.Replay(encode(map[string]any{"CreateTable": t})); err != nil {
		return fmt.Errorf("table %q: %w", *t.TableName, err)
	}
	return nil
}

// values reads the JSON values that stand behind each other in a text.
func values(text []byte, read func(json.RawMessage) error, expected string) error {
	d := json.NewDecoder(bytes.NewReader(text))
	for {
		var value json.RawMessage
		if err := d.Decode(&value); errors.Is(err, io.EOF) {
			return nil
		} else if err != nil {
			return fmt.Errorf("%w; %s", textfile.JSONFault(string(text), err), expected)
		}
		if err := read(value); err != nil {
			return err
		}
	}
}

// read adds what one value says.
func (s *Schema) read(value json.RawMessage, parameters map[string]string) error {
	if value[0] == '[' {
		var list []json.RawMessage
		if err := json.Unmarshal(value, &list); err != nil {
			return err
		}
		for _, v := range list {
			if err := s.read(v, parameters); err != nil {
				return err
			}
		}
		return nil
	}
	var file struct {
		TableName string
		Table     json.RawMessage // what describe-table answers
		template
	}
	if err := decode(value, &file); err != nil {
		return fmt.Errorf("%s; %s", formFault(err), expected)
	}
	switch {
	case file.Resources != nil:
		file.overrides = parameters
		t, err := file.schema()
		if err != nil {
			return err
		}
		return s.Add(t)
	case file.Table != nil:
		return s.read(file.Table, parameters)
	}
	var t table
	if err := json.Unmarshal(value, &t); err != nil {
		return fmt.Errorf("table %q: %s", file.TableName, formFault(err))
	}
	switch {
	case file.TableName == "" && t.KeySchema == nil:
		return errors.New("no table is in it; " + expected)
	case file.TableName == "":
		return errors.New("a table has no TableName: give it one")
	case t.KeySchema == nil:
		return fmt.Errorf("table %q has no KeySchema; %s", file.TableName, expected)
	}
	return s.Add(Schema{Tables: []dynamodb.CreateTableInput{t.input(file.TableName)}})
}

// Add adds what another file says. Two tables of one name are an error.
func (s *Schema) Add(other Schema) error {
	for _, t := range other.Tables {
		if slices.Contains(s.Names(), *t.TableName) {
			return fmt.Errorf("table %q is there twice: leave one out, or give one another TableName", *t.TableName)
		}
		s.Tables = append(s.Tables, t)
	}
	s.Skipped, s.References = append(s.Skipped, other.Skipped...), append(s.References, other.References...)
	if other.Variables != nil {
		s.Variables = other.Variables
	}
	for name, j := range other.Jobs {
		if s.Jobs == nil {
			s.Jobs = map[string]Job{}
		}
		s.Jobs[name] = j
	}
	return nil
}

// Merge adds what another file says, whose tables take the place of those that are there.
func (s *Schema) Merge(other Schema) error {
	s.Tables = slices.DeleteFunc(s.Tables, func(t dynamodb.CreateTableInput) bool { return slices.Contains(other.Names(), *t.TableName) })
	return s.Add(other)
}

// Names are those of the tables.
func (s *Schema) Names() []string {
	names := make([]string, len(s.Tables))
	for i, t := range s.Tables {
		names[i] = *t.TableName
	}
	return names
}

// table has what matters for reads and writes: throughput, streams,
// encryption, tags and replicas do not. The names are the same in the API, in its answers,
// and in a template.
type table struct {
	TableName              any // in a template perhaps an expression
	AttributeDefinitions   []types.AttributeDefinition
	KeySchema              []types.KeySchemaElement
	GlobalSecondaryIndexes []types.LocalSecondaryIndex // that is, without throughput
	LocalSecondaryIndexes  []types.LocalSecondaryIndex
	PrimaryKey             struct{ Name, Type string } // of a SimpleTable, which has nothing of the above
}

func (t table) input(name string) dynamodb.CreateTableInput {
	in := dynamodb.CreateTableInput{
		TableName: &name, BillingMode: types.BillingModePayPerRequest,
		AttributeDefinitions: t.AttributeDefinitions, KeySchema: t.KeySchema, LocalSecondaryIndexes: t.LocalSecondaryIndexes,
	}
	for _, x := range t.GlobalSecondaryIndexes {
		in.GlobalSecondaryIndexes = append(in.GlobalSecondaryIndexes, types.GlobalSecondaryIndex{IndexName: x.IndexName, KeySchema: x.KeySchema, Projection: x.Projection})
	}
	return in
}
