package cdk

import (
	"bytes"
	"context"
	"crypto/sha256"
	"debug/buildinfo"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"runtime/debug"
	"slices"

	"github.com/aws/aws-cdk-go/awscdk/v2"
	"github.com/aws/aws-cdk-go/awscdk/v2/awslambda"
	"github.com/aws/aws-cdk-go/awscdk/v2/awss3assets"
	"golang.org/x/mod/modfile"

	"github.com/solotick/solotick/internal/base/bootstrap"
	"github.com/solotick/solotick/internal/base/shell"
	"github.com/solotick/solotick/internal/base/version"
)

// checkExecutable rejects an executable that would deploy but fail to start.
func checkExecutable(dir, name string, architecture awslambda.Architecture) error {
	file := filepath.Join(dir, name)
	info, err := os.Stat(file)
	if err != nil {
		return fmt.Errorf("invalid Code %q: the directory has no file %s; build it first, or correct Code if you renamed a directory (%w)", dir, name, err)
	}
	if info.IsDir() {
		return fmt.Errorf("%s is a directory: must be an executable", file)
	}
	if mode := info.Mode().Perm(); mode&0o555 != 0o555 {
		if absolute, err := filepath.Abs(file); err == nil { // the user's shell can be in another directory
			file = absolute
		}
		// A deployment may rebuild the file, and a strict umask would then undo the chmod.
		remedy := "umask 022 && " + shell.Line("chmod", "755", file)
		return fmt.Errorf("%s has mode %#o: must be readable and executable by all users; in the shell that builds and deploys, run: %s", file, mode, remedy)
	}

	built, err := bootstrap.Architecture(file)
	if err != nil {
		return fmt.Errorf("%w: Lambda requires a Linux executable or a script; build with GOOS=linux", err)
	}
	if want := goarch[*architecture.Name()]; built != "" && built != want {
		return fmt.Errorf("%s is built for %s, but the function's architecture is %s: build with GOARCH=%s or change Architecture", file, built, *architecture.Name(), want)
	}
	return nil
}

// goarch maps Lambda architectures to GOARCH values.
var goarch = map[string]string{"arm64": "arm64", "x86_64": "amd64"}

// architectureOf returns the architecture of the bootstrap in a directory. It returns arm64
// for scripts and invalid files.
func architectureOf(dir string) awslambda.Architecture {
	if built, err := bootstrap.Architecture(filepath.Join(dir, "bootstrap")); err == nil && built == "amd64" {
		return awslambda.Architecture_X86_64()
	}
	return awslambda.Architecture_ARM_64()
}

// program is a Go package that the constructs build, and the name of its executable.
type program struct{ pkg, file string }

// programs.go imports these packages.
var (
	observerProgram = program{"github.com/solotick/solotick/cmd/observer", "bootstrap"}
	wrapperProgram  = program{"github.com/solotick/solotick/cmd/solotick-wrapper", wrapperFile}
)

// buildProgram builds p for Lambda and returns the output directory. It uses the version that
// the CDK app's module requires.
func buildProgram(p program, architecture awslambda.Architecture) (dir string, err error) {
	module := synthModule()
	dir, err = p.build(module, architecture)
	if err != nil {
		return "", fmt.Errorf("cannot build %s in %s: %w\nRun `go mod tidy` in that directory. Alternatively, build with GOOS=linux GOARCH=%s, name the executable %s and pass its directory as Code", p.pkg, module, err, goarch[*architecture.Name()], p.file)
	}
	return dir, nil
}

// build runs the Go compiler in the directory source, and returns the output directory. Builds are
// reproducible, so unchanged source causes no deployment.
func (p program) build(source string, architecture awslambda.Architecture) (dir string, err error) {
	arch := goarch[*architecture.Name()]

	cache, err := os.UserCacheDir()
	if err != nil {
		return "", fmt.Errorf("no cache directory: %w", err)
	}
	cache = filepath.Join(cache, "solotick", "lambda")
	if err := os.MkdirAll(cache, 0o755); err != nil {
		return "", err
	}

	// Build in a temporary directory, since a concurrent synthesis may be reading the output.
	scratch, err := os.MkdirTemp(cache, "build-")
	if err != nil {
		return "", err
	}
	defer os.RemoveAll(scratch)

	built := filepath.Join(scratch, p.file)
	build := exec.CommandContext(context.Background(), "go", "build", "-trimpath", "-buildvcs=false", "-tags", "lambda.norpc", "-ldflags=-s -w -buildid=", "-o", built, p.pkg)
	build.Dir = source
	build.Env = append(os.Environ(), "CGO_ENABLED=0", "GOOS=linux", "GOARCH="+arch)
	if output, err := build.CombinedOutput(); err != nil {
		return "", fmt.Errorf("%w\n%s", err, bytes.TrimSpace(output))
	}

	origin := filepath.Join(source, p.pkg) // differs for each program and module
	dir = filepath.Join(cache, fmt.Sprintf("%s-%s-%.4x", filepath.Base(origin), arch, sha256.Sum256([]byte(origin))))
	err = errors.Join(os.MkdirAll(dir, 0o755), os.Chmod(built, 0o755)) // Lambda runs it as another user
	if err != nil {
		return "", err
	}
	return dir, os.Rename(built, filepath.Join(dir, p.file))
}

// synthModule returns the directory of the CDK app's module. This can differ from the working
// directory, because the CDK CLI runs in the directory that contains cdk.json.
func synthModule() string {
	here, err := os.Getwd()
	if err != nil {
		here = "."
	}
	info, known := debug.ReadBuildInfo()
	if !known {
		return here
	}

	callers := make([]uintptr, 100)
	frames := runtime.CallersFrames(callers[:runtime.Callers(1, callers)])
	for {
		frame, more := frames.Next()
		if dir := moduleOf(frame.File); dir != "" && modulePath(dir) == info.Main.Path {
			return dir
		}
		if !more {
			return here // built with -trimpath or on another machine
		}
	}
}

// moduleOf returns the directory of the module that contains file, or "" if there is none.
func moduleOf(file string) string {
	if !filepath.IsAbs(file) {
		return ""
	}
	for dir := filepath.Dir(file); ; dir = filepath.Dir(dir) {
		if _, err := os.Stat(filepath.Join(dir, "go.mod")); err == nil {
			return dir
		}
		if dir == filepath.Dir(dir) {
			return ""
		}
	}
}

func modulePath(dir string) string {
	text, err := os.ReadFile(filepath.Join(dir, "go.mod"))
	if err != nil {
		return ""
	}
	return modfile.ModulePath(text)
}

// reportMissingLibrary makes synthesis report a Go executable that cannot take the job's lock. It adds an
// info, because a warning would fail `cdk deploy --strict`. It cannot read zip files, images or code in S3.
// If functions share an asset, only the first function has it as a child.
func (j *SingletonJob) reportMissingLibrary() {
	defer skipUnreadable()

	asset, ok := j.Function.Node().TryFindChild(new("Code")).(awss3assets.Asset)
	if !ok {
		return
	}

	dir := *asset.AssetPath()
	if !filepath.IsAbs(dir) {
		dir = filepath.Join(*awscdk.Stage_Of(asset).Outdir(), dir)
	}

	built, err := buildinfo.ReadFile(filepath.Join(dir, "bootstrap"))
	if err != nil || (built.Main.Path == "" && len(built.Deps) == 0) { // some builds record no modules
		return
	}

	isLibrary := func(m *debug.Module) bool { return m.Path == version.Module }
	if isLibrary(&built.Main) || slices.ContainsFunc(built.Deps, isLibrary) {
		return
	}

	message := fmt.Sprintf("The executable of job %q was built without solotick, so it takes no lock and ignores a pause. Call solotick.Start in its main, and rebuild it before you deploy.", j.Spec.Name)
	awscdk.Annotations_Of(j.Construct).AddInfoV2(new("solotick:"+j.Spec.Name+":executable"), &message)
}

// releaseWarnings reports a version mismatch between an executable and the constructs. This
// can happen if the CDK app is a separate module.
func releaseWarnings(dir string) []string {
	program, err := buildinfo.ReadFile(filepath.Join(dir, "bootstrap"))
	if err != nil {
		return nil // not a Go executable
	}
	return releaseMismatches(version.Of(program, version.Module), version.Own(version.Module), version.Own(version.Constructs))
}

// releaseMismatches compares the function's solotick version with the CDK app's versions of
// the root module and the constructs.
func releaseMismatches(function, module, constructs string) (all []string) {
	if version.Older(function, module) {
		all = append(all, fmt.Sprintf("the function uses solotick %s, but the CDK app uses %s: run go get %s@%s in the function's module and rebuild", function, module, version.Module, module))
	}
	if version.Older(constructs, function) {
		all = append(all, fmt.Sprintf("the function uses solotick %s, but the constructs are %s: run go get %s@%s in the module of the CDK app", function, constructs, version.Constructs, function))
	}
	return all
}
