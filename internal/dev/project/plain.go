package project

import (
	"bytes"
	"fmt"
	"path/filepath"
	"slices"

	"github.com/solotick/solotick/internal/describe"
	"github.com/solotick/solotick/internal/dev/project/schema"
	"github.com/solotick/solotick/lockkit/singleton/job"
)

// isLambdaFunction reports whether a binary can reach Start, or one of its variants, in AWS's
// package lambda. The linker drops unreachable functions, so an import is not enough.
func isLambdaFunction(binary []byte) bool {
	// As a constant, the symbol would also be in the CLI's own binary.
	return bytes.Contains(binary, append([]byte{0}, "github.com/aws/aws-lambda-go/lambda.Start"...))
}

// plainFunction describes a Lambda function that is not a job, without running it. Its settings
// come from the template's function that is named like its directory.
func (l *loader) plainFunction(p program) program {
	name := filepath.Base(p.dir)
	all := l.input.schema.Functions
	named := slices.DeleteFunc(slices.Clone(all), func(f schema.Function) bool { return nameStem(f.Name) != nameStem(name) })

	var settings schema.JobSettings
	if len(named) == 1 {
		settings = named[0].JobSettings
	} else if all != nil {
		l.input.notes = append(l.input.notes, fmt.Sprintf("%s: the template has %s with this name, so only its shared table variables apply; set others with --env NAME=VALUE", name, count(len(named), "function")))
	}
	l.input.addJob(name, settings)
	l.input.notes = append(l.input.notes, l.input.missingNotes(l.Options, name)...)

	p.plain = true
	p.description = &describe.Program{Job: job.Spec{Name: name, Timeout: settings.Timeout, MemoryMB: settings.MemoryMB}}
	return p
}
