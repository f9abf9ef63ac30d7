package project

import (
	"bytes"
	"fmt"
	"maps"
	"path/filepath"
	"slices"
	"strings"

	"github.com/solotick/solotick/internal/describe"
	"github.com/solotick/solotick/internal/dev/project/schema"
	"github.com/solotick/solotick/internal/shell"
	"github.com/solotick/solotick/internal/toolkit/textfile"
	"github.com/solotick/solotick/lockkit/singleton/job"
)

// asNonJob describes a program that the user named, but that is not a job. It does not run the
// program. It fails unless the program is a Lambda function and [Options.AllowNonJob] is set.
func (l *loader) asNonJob(p program, binary []byte) (program, error) {
	notJob := fmt.Errorf("%s is not a job: it does not call solotick.Start or solotick.Wrap", p.name)
	if !linksLambdaStart(binary) {
		return p, notJob
	}
	if !l.AllowNonJob {
		return p, fmt.Errorf("%w; to send this Lambda function one event, run: %s", notJob, shell.Line("solotick", "invoke", p.dir, "EVENT"))
	}

	name := filepath.Base(p.dir)
	settings, notes := l.input.functionSettings(p.dir)
	l.input.addJob(name, settings)
	l.input.notes = slices.Concat(l.input.notes, notes, l.input.missingNotes(l.Options, name))

	p.nonJob = true
	p.description = &describe.Program{Job: job.Spec{Name: name, Timeout: settings.Timeout, MemoryMB: settings.MemoryMB}}
	return p, nil
}

// linksLambdaStart reports whether a binary can reach Start, or one of its variants, in AWS's
// package lambda. The linker drops unreachable functions, so an import is not enough.
func linksLambdaStart(binary []byte) bool {
	// A constant with the leading NUL would make the CLI's own binary match.
	symbolPrefix := append([]byte{0}, "github.com/aws/aws-lambda-go/lambda.Start"...)
	return bytes.Contains(binary, symbolPrefix)
}

// functionSettings returns the settings of the template's function that is built from a directory, or
// else is named like it. If the template has no such function, or several, it returns a note instead.
func (in *input) functionSettings(path string) (settings schema.JobSettings, notes []string) {
	functions := in.schema.Functions
	if len(functions) == 0 {
		return settings, nil
	}

	ids := slices.Sorted(maps.Keys(functions))
	built := slices.DeleteFunc(slices.Clone(ids), func(id string) bool { return !sameFile(goSource(functions[id].Code, id), path) })
	if len(built) == 1 {
		return functions[built[0]].JobSettings, nil
	}

	dir := filepath.Base(path)
	var matches []string
	for _, id := range ids {
		if slices.ContainsFunc(functions[id].Names, func(name string) bool { return nameStem(name) == nameStem(dir) }) {
			matches = append(matches, id)
		}
	}
	if len(matches) == 1 {
		return functions[matches[0]].JobSettings, nil
	}

	cause := "no function of the template is named like this directory"
	if len(matches) > 1 {
		cause = "several functions of the template are named like this directory"
		ids = matches
	}
	note := fmt.Sprintf("%s: %s (found: %s), so only shared table variables apply; use --env NAME=VALUE and --timeout for the other settings",
		dir, cause, textfile.Shorten(strings.Join(ids, ", ")))
	return settings, []string{note}
}
