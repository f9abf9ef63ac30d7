// Command installation generates the CloudFormation templates that `solotick install` embeds.
// Run `make install-templates` after changing the constructs.
package main

import (
	"fmt"
	"os"
	"path/filepath"

	"github.com/aws/aws-cdk-go/awscdk/v2"
	"github.com/aws/jsii-runtime-go"

	"github.com/solotick/solotick/internal/contract/installation"
)

func main() {
	err := run(os.Args[1:])
	jsii.Close() // os.Exit would leave the Node.js process running
	if err != nil {
		fmt.Fprintln(os.Stderr, "installation:", err)
		os.Exit(1)
	}
}

func run(args []string) error {
	if len(args) != 1 {
		return fmt.Errorf("got %d arguments, want 1\nusage: installation DIR", len(args))
	}

	dir, err := os.MkdirTemp("", "solotick-installation-")
	if err != nil {
		return err
	}
	defer os.RemoveAll(dir)

	// The constructs need an executable. The real code comes from the bucket.
	stub := filepath.Join(dir, "stub")
	out := filepath.Join(dir, "out")
	if err := os.Mkdir(stub, 0o700); err != nil {
		return err
	}
	executable := filepath.Join(stub, "bootstrap")
	if err := os.WriteFile(executable, []byte("#!/bin/sh\n"), 0o600); err != nil {
		return err
	}
	if err := os.Chmod(executable, 0o755); err != nil { // the constructs require this mode, whatever the umask
		return err
	}

	app := awscdk.NewApp(&awscdk.AppProps{Outdir: &out, BuiltinCloudFormationValidation: jsii.Bool(false), AnalyticsReporting: jsii.Bool(false)})
	shared := newStack(app, installation.Name, "solotick: resources shared by the scheduled functions in this Region")
	if err := shared.addShared(stub); err != nil {
		return err
	}
	probe := newStack(app, "probe", "solotick: temporary test of the lock policy; safe to delete")
	probe.addProbe()
	app.Synth(nil)

	for _, s := range []stack{shared, probe} {
		text, err := os.ReadFile(filepath.Join(out, *s.scope.TemplateFile()))
		if err != nil {
			return err
		}
		if err := os.WriteFile(filepath.Join(args[0], *s.scope.TemplateFile()), append(text, '\n'), 0o644); err != nil { // a source file
			return err
		}
	}

	return nil
}
