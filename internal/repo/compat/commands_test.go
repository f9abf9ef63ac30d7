//go:build compat

package compat

import (
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
)

// command is what people and scripts know of one of solotick's commands.
type command struct {
	Arguments []string `json:"arguments"`        // flags with values that they take
	Fields    []string `json:"fields,omitempty"` // what it prints with --json, as the reference says
}

// samples are values of every type that a flag may have. One that takes the first takes
// any, and one that takes the second needs none.
var samples = []string{"=text", "", "=1", "=2.5", "=10s", "=NAME=value"}

var (
	flagOnPage = regexp.MustCompile(`(?m)^(?:\\fB(-\w)\\fP, )?\\fB(--[\w-]+)\\fP`)
	tableOf    = regexp.MustCompile("(?m)^`([a-z]+)`.*:\n\n((?:\\|.*\n)+)")
	fieldOf    = regexp.MustCompile("(?m)^\\| `(\\w+)`")
)

func writeCommands(t *testing.T, program string) map[string]command {
	t.Helper()
	pages := t.TempDir()
	if _, code := solotick(t, program, nil, "reference", "--man", pages); code != 0 {
		t.Fatalf("no man pages: exit code %d", code)
	}
	files, err := filepath.Glob(filepath.Join(pages, "solotick*.1"))
	if err != nil || len(files) == 0 {
		t.Fatalf("no man pages: %v", err)
	}
	fields := map[string][]string{}
	text, _ := solotick(t, program, nil, "reference")
	for _, table := range tableOf.FindAllStringSubmatch(text, -1) {
		for _, field := range fieldOf.FindAllStringSubmatch(table[2], -1) {
			fields[table[1]] = append(fields[table[1]], field[1])
		}
	}
	all := map[string]command{}
	for _, file := range files {
		page, err := os.ReadFile(file)
		if err != nil {
			t.Fatal(err)
		}
		name := strings.TrimSuffix(strings.TrimPrefix(filepath.Base(file), "solotick"), ".1")
		name = strings.TrimPrefix(name, "-")
		if strings.HasPrefix(name, "completion") { // it is for shells, and cobra's
			continue
		}
		own, _, _ := strings.Cut(string(page), ".SH OPTIONS INHERITED")
		c := command{Arguments: []string{}, Fields: fields[name]}
		for _, flag := range flagOnPage.FindAllStringSubmatch(own, -1) {
			for _, spelled := range flag[1:] {
				if spelled != "" {
					c.Arguments = append(c.Arguments, taken(t, program, name, spelled)...)
				}
			}
		}
		all[name] = c
	}
	return all
}

// taken returns the samples that a flag takes.
func taken(t *testing.T, program, name, flag string) []string {
	t.Helper()
	var all []string
	for i, value := range samples {
		if takes(t, program, name, flag+value) {
			all = append(all, flag+value)
			if i < 2 {
				break
			}
		}
	}
	return all
}

// takes reports whether a command takes arguments. It reads them all before it helps.
func takes(t *testing.T, program, name string, args ...string) bool {
	t.Helper()
	line := slices.Concat(strings.Fields(name), args, []string{"--help"}) // "" are the flags of all commands
	_, code := solotick(t, program, nil, line...)
	return code == 0
}

func readCommands(t *testing.T, program string, was map[string]command) {
	t.Helper()
	text, _ := solotick(t, program, nil, "reference")
	for name, c := range was {
		if _, code := solotick(t, program, nil, append([]string{"help"}, strings.Fields(name)...)...); code != 0 {
			t.Errorf("solotick %s is gone", name)
			continue
		}
		if !takes(t, program, name, c.Arguments...) { // which one is it?
			for _, argument := range c.Arguments {
				if !takes(t, program, name, argument) {
					t.Errorf("solotick %s does not take %s any more", name, argument)
				}
			}
		}
		for _, table := range tableOf.FindAllStringSubmatch(text, -1) {
			if table[1] != name {
				continue
			}
			for _, field := range c.Fields {
				if !strings.Contains(table[2], "| `"+field+"` |") {
					t.Errorf("solotick %s --json has no field %s any more", name, field)
				}
			}
			c.Fields = nil
		}
		if c.Fields != nil {
			t.Errorf("the reference does not say any more what solotick %s --json prints", name)
		}
	}
}
