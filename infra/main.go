// Command infra is the sample CDK app. Run it with the CDK CLI (npx cdk deploy), or run it
// directly to synthesize into cdk.out.
package main

import (
	"encoding/json"
	"fmt"
	"os"
	"runtime"
	"runtime/debug"

	"github.com/aws/aws-cdk-go/awscdk/v2"
	"github.com/aws/jsii-runtime-go"

	"github.com/solotick/solotick/infra/app"
)

func main() {
	code := 0
	if err := synth(); err != nil {
		fmt.Fprintln(os.Stderr, "infra:", err)
		code = 1
	}
	jsii.Close() // stops the Node.js process; a deferred call would not run before os.Exit
	os.Exit(code)
}

func synth() (err error) {
	defer func() { // the CDK reports validation errors by panicking
		switch recovered := recover().(type) {
		case nil:
		case runtime.Error: // a bug, so include the stack trace
			err = fmt.Errorf("%w\n%s", recovered, debug.Stack())
		case error:
			err = recovered
		default:
			panic(recovered)
		}
	}()

	props := &awscdk.AppProps{}
	if os.Getenv("CDK_OUTDIR") == "" { // the app was run without the CDK CLI, which normally passes the context
		context, err := context("cdk.json")
		if err != nil {
			return err
		}
		props.Outdir = jsii.String("cdk.out")
		props.Context = &context
	}
	a := awscdk.NewApp(props)

	value := func(key string) string {
		s, _ := a.Node().TryGetContext(jsii.String(key)).(string)
		return s
	}
	stage := value("stage")
	if stage == "" {
		stage = app.Dev
	}
	var languages *app.Languages
	if value("languages") == "true" {
		languages = &app.Languages{Sources: "functions", MailFrom: value("mailFrom"), MailTo: value("mailTo")}
	}

	name := "solotick-" + stage
	var verifier *app.Verifier
	if value("verifyStack") != "" { // set by make verify-aws
		name = value("verifyStack")
		verifier = &app.Verifier{Account: value("verifyAccount"), Region: value("verifyRegion"), UserID: value("verifyUser")}
	}

	_, err = app.NewStack(a, name, app.Props{
		Verifier:  verifier,
		Languages: languages,
		Stage:     stage, Functions: "dist/lambda", Architecture: value("architecture"), Tracing: value("tracing") == "true",
		AlertEmail:  value("alertEmail"),
		CacheSource: value("cacheSource"), CacheTarget: value("cacheTarget"),
	})
	if err != nil {
		return err
	}

	a.Synth(nil)
	return nil
}

// context reads the context of a cdk.json.
func context(file string) (map[string]any, error) {
	raw, err := os.ReadFile(file)
	if err != nil {
		return nil, fmt.Errorf("%w: run from the directory that contains cdk.json", err)
	}
	var c struct {
		Context map[string]any `json:"context"`
	}
	if err := json.Unmarshal(raw, &c); err != nil {
		return nil, fmt.Errorf("%s: %w", file, err)
	}
	return c.Context, nil
}
