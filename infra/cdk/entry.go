package cdk

import (
	"debug/buildinfo"
	"fmt"
	"os"
	"path/filepath"

	"github.com/aws/aws-cdk-go/awscdk/v2/awslambda"
	"github.com/aws/constructs-go/constructs/v10"
)

// checkEntry rejects an Entry that is not a directory.
func checkEntry(entry string) error {
	source, err := filepath.Abs(entry)
	if err != nil {
		return err
	}

	if info, err := os.Stat(source); err != nil || !info.IsDir() {
		return fmt.Errorf("invalid Entry %q: %s is not a directory; name the directory of a main package, relative to the directory in which the CDK app runs", entry, source)
	}
	return nil
}

// builtEntries holds the results of buildEntryOnce. It needs no mutex, because jsii allows no concurrent calls.
var builtEntries = map[entryBuild]string{}

type entryBuild struct {
	app                  constructs.IConstruct
	source, architecture string
}

// buildEntryOnce is like buildEntry, but an app's stacks and stages share one build. The CDK would discard
// the later builds, because it copies each directory only once per app.
func buildEntryOnce(scope constructs.Construct, entry string, architecture awslambda.Architecture) (dir string, err error) {
	source, err := filepath.Abs(entry)
	if err != nil {
		return "", err
	}

	key := entryBuild{scope.Node().Root(), source, *architecture.Name()}
	if builtEntries[key] == "" {
		builtEntries[key], err = buildEntry(entry, architecture)
	}
	return builtEntries[key], err
}

// buildEntry builds the main package in the directory entry, and returns a directory that contains
// only the executable.
//
// It also builds for `cdk ls` and `cdk destroy`, which do not need the executable. Those commands
// rewrite cdk.out, from which a pipeline may deploy afterwards.
func buildEntry(entry string, architecture awslambda.Architecture) (dir string, err error) {
	source, err := filepath.Abs(entry)
	if err != nil {
		return "", err
	}

	dir, err = program{".", "bootstrap"}.build(source, architecture)
	if err != nil {
		return "", fmt.Errorf("cannot build Entry %q in %s: %w", entry, source, err)
	}

	// For a library, go build succeeds and writes an archive.
	if _, err := buildinfo.ReadFile(filepath.Join(dir, "bootstrap")); err != nil {
		return "", fmt.Errorf("invalid Entry %q: %s is not a main package; name the directory of the function's main.go", entry, source)
	}
	return dir, nil
}
