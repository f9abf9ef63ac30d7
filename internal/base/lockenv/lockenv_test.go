package lockenv

import (
	"strconv"
	"strings"
	"testing"

	"github.com/solotick/solotick/internal/contract/describe"
)

func TestRead(t *testing.T) {
	for name, test := range map[string]struct {
		env  map[string]string
		want Settings
	}{
		"defaults": {
			map[string]string{Table: "locks"},
			Settings{Table: "locks", PartitionKey: "pk", SortKey: "sk"},
		},
		"attributes": {
			map[string]string{Table: "locks", PartitionKey: "id", SortKey: "part", TTLAttribute: "ttl"},
			Settings{Table: "locks", PartitionKey: "id", SortKey: "part", TTLAttribute: "ttl"},
		},
		"no sort key": {
			map[string]string{Table: "locks", SortKey: "none"},
			Settings{Table: "locks", PartitionKey: "pk"},
		},
		"log stream": {
			map[string]string{Table: "locks", "AWS_LAMBDA_FUNCTION_NAME": "credit", "AWS_LAMBDA_LOG_STREAM_NAME": "stream"},
			Settings{Table: "locks", PartitionKey: "pk", SortKey: "sk", Holder: "stream"},
		},
		"no log stream": {
			map[string]string{Table: "locks", "AWS_LAMBDA_FUNCTION_NAME": "credit"},
			Settings{Table: "locks", PartitionKey: "pk", SortKey: "sk", Holder: "credit"},
		},
	} {
		t.Run(name, func(t *testing.T) {
			got, err := Read(func(name string) string { return test.env[name] })
			if err != nil {
				t.Fatal(err)
			}
			if got != test.want {
				t.Errorf("got %+v, want %+v", got, test.want)
			}
		})
	}
}

func TestReadListsEveryProblem(t *testing.T) {
	env := map[string]string{PartitionKey: "with space", SortKey: strings.Repeat("a", 256), TTLAttribute: "expires\n"}
	_, err := Read(func(name string) string { return env[name] })
	if err == nil {
		t.Fatal("got no error")
	}

	if !strings.Contains(err.Error(), Table) {
		t.Errorf("the error does not name %s: %v", Table, err)
	}
	for name, value := range env {
		if !strings.Contains(err.Error(), name+" "+strconv.Quote(value)) {
			t.Errorf("the error lacks %s and its value: %v", name, err)
		}
	}
}

func TestMissingTableAdviceKeepsJobLock(t *testing.T) {
	for name, test := range map[string]struct {
		env   map[string]string
		isJob bool
	}{
		"Wrap":            {map[string]string{describe.Spec: "{}"}, true},
		"Start":           {map[string]string{describe.Spec: `{"name": "refill"}`}, true},
		"wrapper":         {map[string]string{describe.WrapperVariable: describe.WrapperPath}, true},
		"another wrapper": {map[string]string{describe.WrapperVariable: "/opt/otel-handler"}, false},
		"no job":          {nil, false},
	} {
		t.Run(name, func(t *testing.T) {
			_, err := Read(func(name string) string { return test.env[name] })
			if err == nil {
				t.Fatal("got no error")
			}

			for advice, want := range map[string]bool{
				Table + " is not set":   true,
				"LockTable.Environment": !test.isJob,
				"lockkit.New":           test.isJob,
				"WithTTL":               test.isJob,
			} {
				if got := strings.Contains(err.Error(), advice); got != want {
					t.Errorf("contains %q: got %t, want %t: %v", advice, got, want, err)
				}
			}
		})
	}
}
