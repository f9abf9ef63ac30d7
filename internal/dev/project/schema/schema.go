// Package schema reads table definitions, job settings and seed data from AWS CLI JSON files
// and from CloudFormation or SAM templates.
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

// Schema is the combined content of one or more files.
type Schema struct {
	Tables []dynamodb.CreateTableInput
	Jobs   map[string]JobSettings // template jobs, by name
	// Functions holds every function of the templates, even if it is not a job. Functions of
	// different templates can have the same logical ID.
	Functions []Function
	// Variables maps environment variable names to table names. It omits a variable that refers
	// to different tables in different functions.
	Variables map[string]string
	// Skipped holds a message for each part of a template that was not loaded as a job, such as
	// a nested stack or a schedule with an unknown target.
	Skipped []string
	// References are the IDs of the templates' parameters and resources.
	References []string
	// Notes are warnings about the file that [Read] parsed.
	Notes []string
}

const expected = "expected `aws dynamodb create-table --cli-input-json` input, describe-table output, or a template such as template.yaml or cdk.out/STACK.template.json"

// Read parses a template or table definitions. Multiple definitions can be concatenated or in
// an array.
func Read(text []byte) (Schema, error) { return ReadWith(text, nil) }

// ReadWith is like [Read], with values for a template's parameters, resources and attributes.
func ReadWith(text []byte, parameters map[string]string) (Schema, error) {
	var s Schema
	base := template{overrides: parameters, budget: &budget{}}
	if !isJSON(text) {
		var err error
		text, s.Notes, err = fromYAML(text)
		if err != nil {
			return Schema{}, err
		}
	}

	read := func(value json.RawMessage) error {
		if nesting(value) > maxNesting {
			return errNestingLimit
		}
		return s.read(value, base)
	}
	if err := values(text, read, expected); err != nil {
		return Schema{}, err
	}
	if s.Tables == nil && s.Jobs == nil && s.Skipped == nil {
		return Schema{}, errors.New("no tables found; " + expected)
	}

	db := dynamotest.New()
	for i := range s.Tables {
		notes := omitUnsupportedIndexes(&s.Tables[i])
		s.Notes = append(s.Notes, notes...)
		if err := create(db, s.Tables[i]); err != nil {
			return Schema{}, err
		}
	}
	return s, nil
}

// create creates a table in the emulator, which validates the definition.
func create(db *dynamotest.DB, t dynamodb.CreateTableInput) error {
	if err := db.Replay(encode(map[string]any{"CreateTable": t})); err != nil {
		return fmt.Errorf("table %q: %w", *t.TableName, err)
	}
	return nil
}

// values calls the read function for each concatenated JSON value in text.
func values(text []byte, read func(json.RawMessage) error, expected string) error {
	d := json.NewDecoder(bytes.NewReader(text))
	for {
		var value json.RawMessage
		if err := d.Decode(&value); errors.Is(err, io.EOF) {
			return nil
		} else if err != nil {
			return fmt.Errorf("%w; %s", textfile.ExplainJSONError(string(text), err), expected)
		}
		if err := read(value); err != nil {
			return err
		}
	}
}

// read adds the definitions in one JSON value. A template inherits the settings of base.
func (s *Schema) read(value json.RawMessage, base template) error {
	if value[0] == '[' {
		var list []json.RawMessage
		if err := json.Unmarshal(value, &list); err != nil {
			return err
		}
		for _, v := range list {
			if err := s.read(v, base); err != nil {
				return err
			}
		}
		return nil
	}

	var file struct {
		TableName string
		Table     json.RawMessage // describe-table output
		template
	}
	file.template = base
	if err := decode(value, &file); err != nil {
		return fmt.Errorf("%s; %s", describeTypeError(err), expected)
	}

	switch {
	case file.Resources != nil:
		if unique, notes := dropJSONDuplicates(value); notes != nil {
			s.Notes = append(s.Notes, notes...)
			return s.read(unique, base)
		}
		t, err := file.schema()
		if limit := base.budget.err; limit != nil && !errors.Is(err, limit) {
			return limit // any other error may be a consequence
		}
		if err != nil {
			return err
		}
		return s.Add(t)
	case file.Table != nil:
		return s.read(file.Table, base)
	}

	var t table
	if err := json.Unmarshal(value, &t); err != nil {
		return fmt.Errorf("table %q: %s", file.TableName, describeTypeError(err))
	}
	switch {
	case file.TableName == "" && t.KeySchema == nil:
		return errors.New("no tables found; " + expected)
	case file.TableName == "":
		return errors.New("a table has no TableName")
	case t.KeySchema == nil:
		return fmt.Errorf("table %q has no KeySchema; %s", file.TableName, expected)
	}

	return s.Add(Schema{Tables: []dynamodb.CreateTableInput{t.input(file.TableName)}})
}

// Add adds the definitions in other to s. It fails if both define a table with the same name.
func (s *Schema) Add(other Schema) error {
	for _, t := range other.Tables {
		if slices.Contains(s.Names(), *t.TableName) {
			return fmt.Errorf("table %q is defined twice: remove one, or change its TableName", *t.TableName)
		}
		s.Tables = append(s.Tables, t)
	}
	s.Skipped = append(s.Skipped, other.Skipped...)
	s.References = append(s.References, other.References...)
	if other.Variables != nil {
		s.Variables = other.Variables
	}
	for name, j := range other.Jobs {
		if s.Jobs == nil {
			s.Jobs = map[string]JobSettings{}
		}
		s.Jobs[name] = j
	}
	for _, f := range other.Functions {
		s.Functions = slices.DeleteFunc(s.Functions, func(old Function) bool { return old.ID == f.ID && old.Code.Code == f.Code.Code })
		s.Functions = append(s.Functions, f)
	}
	return nil
}

// Merge adds another schema, replacing tables that have the same name.
func (s *Schema) Merge(other Schema) error {
	s.Tables = slices.DeleteFunc(s.Tables, func(t dynamodb.CreateTableInput) bool { return slices.Contains(other.Names(), *t.TableName) })
	return s.Add(other)
}

// Names returns the table names.
func (s *Schema) Names() []string {
	names := make([]string, len(s.Tables))
	for i, t := range s.Tables {
		names[i] = *t.TableName
	}
	return names
}

// table holds the properties that affect reads and writes. It omits throughput, streams,
// encryption, tags and replicas. API requests, responses and templates use the same field
// names.
type table struct {
	TableName              any // may be an expression in a template
	AttributeDefinitions   []types.AttributeDefinition
	KeySchema              []types.KeySchemaElement
	GlobalSecondaryIndexes []types.LocalSecondaryIndex // decoded as local indexes, so that throughput settings are ignored
	LocalSecondaryIndexes  []types.LocalSecondaryIndex
	VectorIndexes          any                         // only the names are read, so any expression is accepted
	PrimaryKey             struct{ Name, Type string } // a SimpleTable's key definition
}

func (t table) input(name string) dynamodb.CreateTableInput {
	in := dynamodb.CreateTableInput{
		TableName: &name, BillingMode: types.BillingModePayPerRequest,
		AttributeDefinitions: t.AttributeDefinitions, KeySchema: t.KeySchema, LocalSecondaryIndexes: t.LocalSecondaryIndexes,
	}
	for _, x := range t.GlobalSecondaryIndexes {
		in.GlobalSecondaryIndexes = append(in.GlobalSecondaryIndexes, types.GlobalSecondaryIndex{IndexName: x.IndexName, KeySchema: x.KeySchema, Projection: x.Projection})
	}
	for _, index := range literal[[]any](t.VectorIndexes) {
		indexName := literal[string](literal[map[string]any](index)["IndexName"])
		in.VectorIndexes = append(in.VectorIndexes, types.VectorIndex{IndexName: &indexName})
	}
	return in
}
