package cli

import (
	"encoding/binary"
	"io"
	"os"
	"path/filepath"
	"reflect"
	"slices"
	"testing"
	"time"
	"unicode/utf16"

	"github.com/solotick/solotick/internal/repo/golden"
)

func TestCommandLineOverridesFlagsFile(t *testing.T) {
	file := filepath.Join(t.TempDir(), flagsFile)
	const text = "\ufeff# shared\r\n\r\n--schema tables.json\r\n--env DSN=host=db, port=5432\r\n--with  go run ./mock\n--lease=5s\n--speed 30\n"
	if err := os.WriteFile(file, []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}
	root := newRoot(Console{Getenv: emptyEnv, Out: io.Discard, Err: io.Discard})
	cmd, _, err := root.Find([]string{"invoke"}) // invoke has no --speed flag.
	if err != nil {
		t.Fatal(err)
	}
	if err := cmd.ParseFlags([]string{"--env", "A=1", "--lease", "7s"}); err != nil {
		t.Fatal(err)
	}
	if err := readFlags(cmd, file); err != nil {
		t.Fatal(err)
	}
	env, err := cmd.Flags().GetStringArray("env")
	if want := []string{"DSN=host=db, port=5432", "A=1"}; err != nil || !reflect.DeepEqual(env, want) {
		t.Errorf("%q, %v, want %q", env, err, want)
	}
	lease, err := cmd.Flags().GetDuration("lease")
	if err != nil || lease != 7*time.Second {
		t.Errorf("the lease is %s, %v", lease, err)
	}
	if with := cmd.Flag("with").Value.String(); with != "[go run ./mock]" {
		t.Errorf("--with = %q, want go run ./mock", with)
	}
	var windows []byte // as PowerShell writes it
	for _, unit := range utf16.Encode([]rune("\ufeff--with go run ./mock\r\n")) {
		windows = binary.LittleEndian.AppendUint16(windows, unit)
	}
	if err := os.WriteFile(file, windows, 0o600); err != nil {
		t.Fatal(err)
	}
	fresh, _, _ := newRoot(Console{Getenv: emptyEnv, Out: io.Discard, Err: io.Discard}).Find([]string{"up"})
	if err := readFlags(fresh, file); err != nil || fresh.Flag("with").Value.String() != "[go run ./mock]" {
		t.Errorf("%v, %q", err, fresh.Flag("with").Value)
	}
	if err := os.WriteFile(file, []byte("--fresh\n--json\n--off invoices,backup\n--off report"), 0o600); err != nil {
		t.Fatal(err)
	}
	fresh, _, _ = newRoot(Console{Getenv: emptyEnv, Out: io.Discard, Err: io.Discard}).Find([]string{"up"})
	if err := fresh.ParseFlags([]string{"--off", "typed", "--json=false"}); err != nil {
		t.Fatal(err)
	}
	if err := readFlags(fresh, file); err != nil {
		t.Fatal(err)
	}
	for name, want := range map[string]string{"fresh": "true", "json": "false", "off": "[invoices,backup,report,typed]"} {
		if got := fresh.Flag(name).Value.String(); got != want {
			t.Errorf("--%s is %s, want %s", name, got, want)
		}
	}
	for _, line := range []string{
		"schema tables.json",
		"--schema",
		"--fresh perhaps",
		"--shema x",
		"--lease soon",
		"--profile dev",
	} {
		if err := os.WriteFile(file, []byte(line), 0o600); err != nil {
			t.Fatal(err)
		}
		fresh, _, _ := newRoot(Console{Getenv: emptyEnv, Out: io.Discard, Err: io.Discard}).Find([]string{"up"})
		golden.Error(t, readFlags(fresh, file), line)
	}
}

func TestFlagsFileStripsQuotesAndComments(t *testing.T) {
	for line, want := range map[string]string{
		`--env GREETING="good morning"`:       "GREETING=good morning",
		`--env 'GREETING=good morning'`:       "GREETING=good morning",
		`--env GREETING='a "b" $c'  # for it`: `GREETING=a "b" $c`,
		`--env COLOUR=#fff # background`:      "COLOUR=#fff",
		`--env=LIMITS={"a": 1}`:               `LIMITS={"a": 1}`,
		`--env PAIR="a" "b"`:                  `PAIR="a" "b"`,
		`--env PATTERN="a\.b$"`:               `PATTERN=a\.b$`,
		`--env RUN=sh -c 'echo # "a"'`:        `RUN=sh -c 'echo # "a"'`,
	} {
		if got := inFlagsFile(t, line, "env"); !slices.Equal(got, []string{want}) {
			t.Errorf("%s: got %q, want %s", line, got, want)
		}
	}
	if got := inFlagsFile(t, `--schema "my tables.json" # of the shop`, "schema"); !slices.Equal(got, []string{"my tables.json"}) {
		t.Errorf("the schema is %q", got)
	}
}

// inFlagsFile returns a flag's values after reading a file that contains line.
func inFlagsFile(t *testing.T, line, flag string) []string {
	t.Helper()
	file := filepath.Join(t.TempDir(), flagsFile)
	if err := os.WriteFile(file, []byte(line), 0o600); err != nil {
		t.Fatal(err)
	}
	cmd, _, err := newRoot(Console{Getenv: emptyEnv, Out: io.Discard, Err: io.Discard}).Find([]string{"up"})
	if err != nil {
		t.Fatal(err)
	}
	if err := readFlags(cmd, file); err != nil {
		t.Fatal(err)
	}
	values, err := cmd.Flags().GetStringArray(flag)
	if err != nil {
		t.Fatal(err)
	}
	return values
}
