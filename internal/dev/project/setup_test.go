package project

import (
	"slices"
	"strings"
	"testing"
)

func TestNodeJobNeedsSetupOnlyForListedPackages(t *testing.T) {
	for source, needsSetup := range map[string]bool{
		`import { S3Client } from "@aws-sdk/client-s3";`:   true,
		"import {\n  Pool,\n} from 'pg';":                  true,
		`const { Pool } = require("pg/lib");`:              true,
		`import "pg";`:                                     true,
		"/*\nconst pg = require('pg');\n*/":                false,
		"/* a */\nimport 'pg';\n/* b */":                   true,
		"const all = 'a/*';\nimport 'pg'; /* b */":         true,
		`import _ from "installed";`:                       false,
		`import { Pool } from "gp";`:                       false, // a typo, which the run reports
		`import path from "path";`:                         false,
		`import { current } from "solotick";`:              false,
		`/** @import { Pool } from "pg" */`:                false,
		"try {\n  const pg = require('pg');\n} catch {\n}": false,
	} {
		r := &Runtime{Dir: t.TempDir(), Handler: "src/app.handler"}
		write(t, r.Dir, map[string]string{
			"package.json": `{"dependencies": {"pg": "8", "installed": "1", "path": "1", "solotick": "1"}, "devDependencies": {"@aws-sdk/client-s3": "3"}}`,
			"src/app.mjs":  source, "node_modules/installed/index.js": "",
		})
		if err := checkNodePackages(r); (err != nil) != needsSetup {
			t.Errorf("%s: got %v", source, err)
		}
	}
}

func TestJobStartsAfterItsSetup(t *testing.T) {
	t.Setenv("PATH", installExecutables(t, map[string]string{"node": "#!/bin/sh\n", "sound": "#!/bin/sh\n"}))
	root := nonGoProject(t, map[string]string{"package.json": `{"dependencies": {"pg": "8"}}`, "app.mjs": `import "pg";`})
	p, err := load(t, Options{Commands: []string{"sound=sound x", "export=aws-lambda-ric app.handler"}})
	if err != nil {
		t.Fatal(err)
	}
	if len(p.Functions) != 1 || len(p.Setup) != 1 || !slices.Equal(p.Setup, p.Problems) || !strings.HasSuffix(p.Setup[0], "run npm install in "+root) {
		t.Fatalf("%d jobs, setup %q, problems %q", len(p.Functions), p.Setup, p.Problems)
	}
	write(t, root, map[string]string{"app.mjs": `import "pg"; // edited`})
	if c, jobs := awaitRebuild(t, p); jobs != "sound" || !slices.Equal(c.Setup, p.Setup) {
		t.Errorf("after an edit: jobs %q, setup %q", jobs, c.Setup)
	}
	write(t, root, map[string]string{"node_modules/pg/index.js": "", "app.mjs": `import "pg";`})
	if c, jobs := awaitRebuild(t, p); jobs != "export sound" || c.Setup != nil || c.Problems != nil {
		t.Errorf("after the installation: jobs %q, setup %q, problems %q", jobs, c.Setup, c.Problems)
	}
}
