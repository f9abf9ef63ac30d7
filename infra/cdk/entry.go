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

// buildMetadata is the prefix of a metadata key on the app. The rest of the key identifies a build, and
// the value is its output directory.
const buildMetadata = "solotick:build:"

// buildEntryOnce is like buildEntry, but an app's stacks and stages share one build. The CDK would discard
// the later builds, because it copies each directory only once per app.
func buildEntryOnce(scope constructs.Construct, entry string, architecture awslambda.Architecture) (dir string, err error) {
	source, err := filepath.Abs(entry)
	if err != nil {
		return "", err
	}

	app := scope.Node().Root().Node()
	key := buildMetadata + *architecture.Name() + ":" + source
	for _, m := range *app.Metadata() {
		if built, ok := m.Data.(string); ok && *m.Type == key {
			return built, nil
		}
	}

	dir, err = buildEntry(entry, architecture)
	if err != nil {
		return "", err
	}

	app.AddMetadata(&key, dir, nil)
	return dir, nil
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
