package cdk

import (
	"slices"

	"github.com/aws/aws-cdk-go/awscdk/v2/awslambda"
)

// Outcomes returns the dashboard's outcomes, sorted.
func Outcomes() []string {
	all := outcomes()
	slices.Sort(all)
	return all
}

// RecoverError runs inside with a constructor's panic handling.
func RecoverError(inside func()) (err error) {
	defer recoverError("New", "it", &err, func() {})
	inside()
	return nil
}

// BuildProgram exposes buildProgram.
func BuildProgram(pkg string, architecture awslambda.Architecture) (folder string, err error) {
	return buildProgram(program{pkg, "bootstrap"}, architecture)
}

var ObserverProgram = observerProgram.pkg

// ReleaseMismatches are the warnings for releases that differ.
var ReleaseMismatches = releaseMismatches
