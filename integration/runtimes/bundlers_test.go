//go:build runtimes

package runtimes

import (
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/solotick/solotick/internal/base/shell"
)

const bundledHandler = `import { current, Skip } from "solotick";

export async function handler(): Promise<string> {
  const run = await current();
  const handled: string[] = [];
  const finished = await run.items({ list: () => [["a", "b", "c"].filter((key) => run.owns(key)), false], key: String, handle(key: string) {
    if (key === "b") throw new Skip("invalid");
    handled.push(key);
  } });
  if (!finished) return "";
  return handled.join("");
}
`

const bundlingApp = `const { App, Stack, aws_lambda: { Runtime }, aws_lambda_nodejs: { NodejsFunction } } = require("aws-cdk-lib");

const app = new App({ outdir: "cdk.out", analyticsReporting: false });
const stack = new Stack(app, "Jobs");
const props = { entry: "job.ts", runtime: Runtime.NODEJS_22_X };
new NodejsFunction(stack, "Bundled", { ...props, bundling: { format: "esm" } });
new NodejsFunction(stack, "External", { ...props, bundling: { externalModules: ["@aws-sdk/*", "solotick"] } });
app.synth();
`

const bundlingTemplate = `Transform: AWS::Serverless-2016-10-31
Resources:
  Job:
    Type: AWS::Serverless::Function
    Metadata: {BuildMethod: esbuild, BuildProperties: {EntryPoints: [index.ts]}}
    Properties: {CodeUri: ., Handler: index.handler, Runtime: nodejs22.x}
`

// newBundlingProject returns a project in which a developer has run the guide's command and committed the
// result. The clone is then gone, as in a pipeline.
func newBundlingProject(t *testing.T) samProject {
	t.Helper()
	guide, err := os.ReadFile("../../docs/languages.md")
	if err != nil {
		t.Fatal(err)
	}
	npm, err := exec.LookPath("npm")
	if err != nil {
		t.Fatal(err)
	}
	p := newSAMProject(t, map[string]string{
		"package.json": `{"name": "job", "version": "1.0.0"}`, "job.ts": bundledHandler, "app.cjs": bundlingApp,
		"setup": "set -e\n" + regexp.MustCompile(`(?m)^npm pack .*`).FindString(string(guide)) + "\nrm -r CLONE node_modules\nnpm ci",
	})
	if err := os.CopyFS(filepath.Join(p.dir, "CLONE/clients/node"), os.DirFS("../../clients/node")); err != nil {
		t.Fatal(err)
	}
	p.env[0] += ":" + bundlers() + ":" + filepath.Dir(npm)
	p.env = append(p.env, "npm_config_offline=true", "npm_config_audit=false", "npm_config_update_notifier=false", "CDK_DISABLE_CLI_TELEMETRY=true")
	p.shell("sh setup", true)
	return p
}

// bundlers returns the directory of esbuild.
func bundlers() string { return filepath.Join(os.Getenv("RUNTIME_LIBRARIES"), "node_modules/.bin") }

// checkBundle runs a bundle from a directory that has no node_modules.
func checkBundle(t *testing.T, dir string, bundled bool) {
	t.Helper()
	files, _ := filepath.Glob(filepath.Join(dir, "index.*js"))
	if len(files) != 1 {
		t.Fatalf("%s has the bundles %q", dir, files)
	}
	code, err := os.ReadFile(files[0])
	if err != nil || strings.Contains(string(code), "SOLOTICK_RUN") != bundled {
		t.Errorf("%v; want bundled = %t:\n%s", err, bundled, code)
	}
	function := newSAMProject(t, map[string]string{filepath.Base(files[0]): string(code)})
	if got, log := function.shell(shell.Line("solotick", "invoke", "job", "--keep-event", "--command", "job="+os.Getenv("RUNTIME_NODEJS")+" index.handler"), true); got != `"ac"` {
		t.Errorf("response = %s\n%s", got, log)
	}
}

func TestSAMBuildBundlesClient(t *testing.T) {
	t.Parallel()
	p := newBundlingProject(t)
	for name, text := range map[string]string{"template.yaml": bundlingTemplate, "index.ts": bundledHandler} {
		if err := os.WriteFile(filepath.Join(p.dir, name), []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	p.env = append(p.env, "SAM_CLI_TELEMETRY=0", "AWS_ENDPOINT_URL=http://127.0.0.1:0", "AWS_ACCESS_KEY_ID=test", "AWS_SECRET_ACCESS_KEY=test")
	p.shell("rm -r node_modules", true)
	p.shell(shell.Line(filepath.Join(os.Getenv("DEPLOY_TOOLS"), "sam/bin/sam"), "build"), true)
	checkBundle(t, filepath.Join(p.dir, ".aws-sam/build/Job"), true)
}

func TestBundlesRunWithoutClone(t *testing.T) {
	t.Parallel()
	p := newBundlingProject(t)
	for name, flags := range map[string]string{
		"cjs/index.js": "--format=cjs", "cjs-external/index.js": "--format=cjs --external:solotick",
		"esm/index.mjs": "--format=esm --minify", "esm-external/index.mjs": "--format=esm --external:solotick",
	} {
		t.Run(filepath.Dir(name), func(t *testing.T) {
			t.Parallel()
			p := samProject{t, p.dir, p.env}
			p.shell("esbuild job.ts --bundle --platform=node --outfile="+name+" "+flags, true)
			checkBundle(t, filepath.Join(p.dir, filepath.Dir(name)), !strings.Contains(name, "external"))
		})
	}
	t.Run("NodejsFunction", func(t *testing.T) {
		t.Parallel()
		p := samProject{t, p.dir, p.env}
		if err := os.Symlink(bundlers(), filepath.Join(p.dir, "node_modules/.bin")); err != nil {
			t.Fatal(err)
		}
		p.shell(shell.Line("env", "NODE_PATH="+filepath.Join(os.Getenv("DEPLOY_TOOLS"), "cdk/node_modules"), "node", "app.cjs"), true)
		for file, bundled := range map[string]bool{"index.mjs": true, "index.js": false} {
			assets, _ := filepath.Glob(filepath.Join(p.dir, "cdk.out/asset.*", file))
			if len(assets) != 1 {
				t.Fatalf("the assets with %s are %q", file, assets)
			}
			checkBundle(t, filepath.Dir(assets[0]), bundled)
		}
	})
}
