package starter

import (
	"maps"
	"slices"
	"strings"
	"testing"
)

// olderDueSchema has no column for a rejection.
const olderDueSchema = `CREATE TABLE sample_messages (id bigint PRIMARY KEY, due timestamptz NOT NULL, sent_at timestamptz);
CREATE INDEX ON sample_messages (id, due) WHERE sent_at IS NULL;
`

func TestNewGivesJobItsOwnSampleTableIfExistingOneDiffers(t *testing.T) {
	for _, kind := range Kinds {
		older := data{Kind: kind}.sampleFile(schemaDir)
		root := dirWith(t, map[string]string{"go.mod": "module shop\n", older: olderDueSchema})

		for _, name := range []string{"second", "third"} {
			printed := printedSteps(mustNew(t, root, Job{Name: name, Kind: kind}))
			if sampleTable.MatchString(printed) {
				t.Errorf("%s: the steps name the older table:\n%s", kind, printed)
			}
		}

		files := read(t, root)
		maps.DeleteFunc(files, func(name, _ string) bool { return name == older })
		for name, text := range files {
			if found := sampleTable.FindString(text); found != "" {
				t.Errorf("%s: %s uses the older table %s", kind, name, found)
			}
		}

		local := slices.DeleteFunc(slices.Sorted(maps.Keys(files)), func(name string) bool { return !strings.HasPrefix(name, "localdb/") })
		if want := []string{schemaDir + "/sample_" + kind + "_2.sql", seedDir + "/sample_" + kind + "_2.sql"}; !slices.Equal(local, want) {
			t.Errorf("%s: created %q, want %q for both jobs", kind, local, want)
		}
	}
}

func TestNewSharesCurrentSampleTable(t *testing.T) {
	schema := strings.ReplaceAll(read(t, "kinds/due")["schema.sql"], "\n", "\r\n") + "-- a note\r\n"
	root := dirWith(t, map[string]string{"go.mod": "module shop\n", schemaDir + "/sample_due.sql": schema})
	mustNew(t, root, Job{Name: "letters", Kind: "due"})

	if !sampleTable.MatchString(read(t, root)["functions/letters/work.go"]) {
		t.Error("the job does not use the existing table")
	}
}

func TestNewWarnsOfOlderLibrary(t *testing.T) {
	const replaced = "require github.com/solotick/solotick v0.0.0\nreplace github.com/solotick/solotick => /src/old\n"
	for _, c := range []struct {
		mod    string
		source Source
		want   bool
	}{
		{"require github.com/solotick/solotick v0.8.0\n", someRelease, true},
		{"require github.com/solotick/solotick v0.9.0\n", someRelease, false},
		{"require github.com/solotick/solotick v0.10.0\n", someRelease, false},
		{"require github.com/solotick/solotick v0.8.0\n", Source{Checkout: "/src/new"}, false},
		{replaced, Source{Checkout: "/src/new"}, true},
		{replaced, Source{Checkout: "/src/old"}, false},
		{replaced, someRelease, false},
		{"", someRelease, false},
	} {
		result, err := New(dirWith(t, map[string]string{"go.mod": "module shop\n" + c.mod}), Job{Name: "letters", DynamoDB: "due"}, c.source)
		if err != nil {
			t.Fatal(err)
		}
		if got := strings.Contains(printedSteps(result), upgradeGuide); got != c.want {
			t.Errorf("with %q and %+v, the steps name the upgrade: %t, want %t", c.mod, c.source, got, c.want)
		}
	}
}
