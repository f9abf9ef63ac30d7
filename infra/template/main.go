// Command template writes a CloudFormation template that turns an existing function into a
// singleton job. Use the template with SAM, Terraform or the console.
//
// It synthesizes the CDK constructs with a placeholder function, role and spec, then replaces
// the placeholders with template parameters.
package main

import (
	"fmt"
	"os"

	"github.com/aws/jsii-runtime-go"
)

func main() {
	code := 0
	if err := run(os.Args[1:]); err != nil {
		fmt.Fprintln(os.Stderr, "template:", err)
		code = 1
	}
	jsii.Close() // os.Exit would leave the Node.js process running
	os.Exit(code)
}

func run(args []string) error {
	if len(args) != 1 {
		return fmt.Errorf("got %d arguments, want 1\nusage: template FILE", len(args))
	}
	template, err := render(placeholder)
	if err != nil {
		return err
	}
	return os.WriteFile(args[0], template, 0o644) //nolint:gosec // the template holds no secrets
}
