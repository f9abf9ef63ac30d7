package install

import (
	"cmp"
	"context"
	"crypto/sha256"
	_ "embed"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"maps"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"

	"github.com/solotick/solotick/clients"
	"github.com/solotick/solotick/internal/base/shell"
	"github.com/solotick/solotick/internal/base/version"
	"github.com/solotick/solotick/internal/contract/installation"
	"github.com/solotick/solotick/internal/toolkit/lambdazip"
)

// `make install-templates` generates these CloudFormation templates from the CDK constructs.
var (
	//go:embed templates/solotick.template.json
	sharedTemplate string
	//go:embed templates/probe.template.json
	probeTemplate string
)

const (
	// launcher is the script at /opt/solotick. It starts the wrapper for the function's
	// architecture, so one layer supports both x86_64 and arm64.
	launcher = "#!/bin/bash\nexec \"$0-$HOSTTYPE\" \"$@\"\n"

	templateSource = "internal/ops/install/templates/solotick.template.json"

	keyPrefix = "solotick/"
	devel     = "devel" // the version of a build from a clone
	// develGuard is another spelling of devel, which deployed stacks can have in their version output.
	develGuard = "v0.0.1-devel"
)

var errStale = errors.New("the solotick source code has changed since this CLI was built")

// Code holds the zip files that the stack deploys.
type Code struct {
	layer, observer []byte
	version         string
}

// LoadCode returns the code embedded in a release binary. Any other binary builds the code
// with Go: from the clone in dir, or from the module's release if dir is empty.
func LoadCode(ctx context.Context, dir, release string, log io.Writer) (Code, error) {
	c := Code{layer: embedded("layer"), observer: embedded("observer"), version: cmp.Or(release, devel)}
	if c.layer != nil && c.observer != nil {
		return c, nil
	}
	if _, err := exec.LookPath("go"); err != nil {
		return c, fmt.Errorf("this binary was built from source and needs Go to build the layer: %w", err)
	}
	if dir == "" {
		var err error
		if dir, err = download(ctx, release); err != nil {
			return c, err
		}
	}
	// Newer code may need permissions or variables that the embedded template lacks.
	if template, err := os.ReadFile(filepath.Join(dir, templateSource)); err != nil || string(template) != sharedTemplate {
		return c, fmt.Errorf("%w: run %s", errStale, shell.Line("make", "-C", dir, "install"))
	}
	fmt.Fprintf(log, "Building the layer and observer from %s. The first build takes a few minutes.\n", dir)
	err := c.build(ctx, dir)
	return c, err
}

// embedded returns a prebuilt zip file, or nil if the binary has none.
func embedded(name string) []byte {
	files, _ := fs.Glob(prebuilt, "release/"+keyPrefix+name+"-*.zip") // the pattern is valid
	if len(files) != 1 {
		return nil
	}
	content, _ := prebuilt.ReadFile(files[0]) // the file exists
	return content
}

// download returns the directory of a release in the module cache.
func download(ctx context.Context, release string) (string, error) {
	if release == "" {
		return "", errors.New("cannot find the source of this binary: run `make install` in your solotick clone")
	}
	cmd := exec.CommandContext(ctx, "go", "mod", "download", "-json", version.Module+"@"+release)
	cmd.Dir = os.TempDir() // outside the user's module
	out, err := cmd.Output()
	var module struct{ Dir, Error string }
	decodeErr := json.Unmarshal(out, &module) // a failed download also prints JSON
	if err := cmp.Or(err, decodeErr); err != nil {
		return "", fmt.Errorf("download solotick %s: %w\n%s", release, err, module.Error)
	}
	return module.Dir, nil
}

func (c *Code) build(ctx context.Context, source string) error {
	dir, err := os.MkdirTemp("", "solotick-install-")
	if err != nil {
		return err
	}
	defer os.RemoveAll(dir)

	script := filepath.Join(dir, "solotick")
	observer := filepath.Join(dir, "bootstrap")
	amd64 := script + "-x86_64"
	arm64 := script + "-aarch64"
	for _, b := range []struct{ file, pkg, arch string }{
		{file: amd64, pkg: "./cmd/solotick-wrapper", arch: "amd64"},
		{file: arm64, pkg: "./cmd/solotick-wrapper", arch: "arm64"},
		{file: observer, pkg: "./cmd/observer", arch: "amd64"},
	} {
		cmd := exec.CommandContext(ctx, "go", "build", "-trimpath", "-buildvcs=false", "-tags", "lambda.norpc", "-ldflags=-s -w -buildid=", "-o", b.file, b.pkg)
		cmd.Dir = source
		cmd.Env = append(cmd.Environ(), "CGO_ENABLED=0", "GOWORK=off", "GOOS=linux", "GOARCH="+b.arch, "GOAMD64=v1", "GOARM64=v8.0")
		cmd.Env = append(cmd.Env, "GOGC="+cmp.Or(os.Getenv("GOGC"), "400")) // compiles faster, with more memory
		if out, err := cmd.CombinedOutput(); err != nil {
			return fmt.Errorf("build %s: %w\n%s", b.pkg, cmp.Or(ctx.Err(), err), out)
		}
	}

	if err := os.WriteFile(script, []byte(launcher), 0o600); err != nil {
		return err
	}
	c.layer, err = lambdazip.Pack(clients.Layer(), script, amd64, arm64)
	if err != nil {
		return err
	}
	c.observer, err = lambdazip.Pack(nil, observer)
	return err
}

// objectKey returns the S3 key of a zip file. The key includes a digest, because
// CloudFormation deploys code only if its key changes.
func objectKey(name string, content []byte) string {
	return fmt.Sprintf("%s%s-%.8x.zip", keyPrefix, name, sha256.Sum256(content))
}

// objects returns the zip files by S3 key.
func (c *Code) objects() map[string][]byte {
	return map[string][]byte{objectKey("layer", c.layer): c.layer, objectKey("observer", c.observer): c.observer}
}

func (c *Code) render(template string) string {
	return strings.NewReplacer(
		installation.LayerKey, objectKey("layer", c.layer),
		installation.ObserverKey, objectKey("observer", c.observer),
		installation.Version, c.version,
	).Replace(template)
}

// Write saves the template and the zip files in dir. It returns the commands that deploy them
// with the settings.
func (c *Code) Write(dir string, settings map[string]string) (commands []string, err error) {
	const template = "solotick.template.json"
	if err := os.MkdirAll(filepath.Join(dir, keyPrefix), 0o755); err != nil {
		return nil, err
	}

	files := c.objects()
	files[template] = []byte(c.render(sharedTemplate))
	for name, content := range files {
		if err := os.WriteFile(filepath.Join(dir, name), content, 0o644); err != nil { // the files hold no secrets
			return nil, err
		}
	}

	bucket := cmp.Or(settings[installation.CodeBucket], "BUCKET")
	tableAccess := settings[installation.LockAccess] == installation.TableAccess
	if !tableAccess || settings[installation.TableKey] != "" || settings[installation.AlertTopic] != "" {
		verify := []string{"solotick", "install", "--verify-only", "--yes", "--bucket", bucket}
		if boundary := settings[installation.PermissionsBoundary]; boundary != "" {
			verify = append(verify, "--permissions-boundary", boundary)
		}
		if tableAccess {
			verify = append(verify, "--lock-access", installation.TableAccess)
		}
		// Pass an empty key too, or the command would test the key that is being removed.
		if key, ok := settings[installation.TableKey]; ok {
			verify = append(verify, "--kms-key", key)
		}
		if topic := settings[installation.AlertTopic]; topic != "" {
			verify = append(verify, "--topic", topic)
		}
		commands = append(commands, shell.Line(verify...))
	}

	deploy := []string{
		"aws", "cloudformation", "deploy", "--stack-name", installation.Name, "--template-file", filepath.Join(dir, template),
		"--capabilities", "CAPABILITY_NAMED_IAM", "--parameter-overrides", installation.CodeBucket + "=" + bucket,
	}
	for _, name := range slices.Sorted(maps.Keys(settings)) {
		if name != installation.CodeBucket {
			deploy = append(deploy, name+"="+settings[name])
		}
	}

	return append(commands, shell.Line("aws", "s3", "sync", filepath.Join(dir, keyPrefix), "s3://"+bucket+"/"+keyPrefix), shell.Line(deploy...)), nil
}
