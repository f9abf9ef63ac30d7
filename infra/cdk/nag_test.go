package cdk_test

import (
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/aws/aws-cdk-go/awscdk/v2"
	"github.com/aws/aws-cdk-go/awscdk/v2/awssns"
	"github.com/aws/constructs-go/constructs/v10"
	"github.com/cdklabs/cdk-nag-go/cdknag/v2"

	"github.com/solotick/solotick/infra/cdk"
	"github.com/solotick/solotick/internal/repo/golden"
)

// nagRule matches the name of a cdk-nag rule.
var nagRule = regexp.MustCompile(`(AwsSolutions|Serverless)-\w+`)

// nagFindings deploys the jobs, and returns each finding of cdk-nag in the deployment's constructs
// as "RULE[DETAIL] on PATH".
func (w *world) nagFindings(p cdk.DeploymentProps) (findings []string) {
	w.Helper()
	existing := len(*w.stack.Node().Children())
	topic := w.deployment(p).Topic
	created := (*w.stack.Node().Children())[existing:]
	awssns.NewSubscription(w.stack, new("Email"), &awssns.SubscriptionProps{ // its findings are the user's
		Topic: topic, Protocol: awssns.SubscriptionProtocol_EMAIL, Endpoint: new("you@example.com"),
	})

	withoutReports := &cdknag.NagPackProps{Reports: new(false)}
	awscdk.Aspects_Of(w.stack).Add(cdknag.NewAwsSolutionsChecks(withoutReports), nil)
	awscdk.Aspects_Of(w.stack).Add(cdknag.NewServerlessChecks(withoutReports), nil)
	w.template() // runs the aspects

	for _, child := range created {
		for _, c := range *child.Node().FindAll(constructs.ConstructOrder_PREORDER) {
			if len(*c.Node().Children()) > 0 {
				continue // findings belong to resources
			}
			for _, message := range slices.Concat(annotations(c, "error"), annotations(c, "warning")) {
				finding, _, _ := strings.Cut(message, ": ")
				findings = append(findings, finding+" on "+*c.Node().Path())
			}
		}
	}
	slices.Sort(findings)
	return findings
}

// The package comment explains each finding. If the recorded findings change, update that comment.
func TestDeploymentHasOnlyDocumentedNagFindings(t *testing.T) {
	findings := map[string][]string{}

	w, p := emptyWorld(t)
	p.Jobs = p.Jobs[:1]
	findings["default"] = w.nagFindings(p)

	w, hosting := emptyHostedWorld(t)
	partitioned := projectSpecs[0]
	partitioned.Partitions = 4
	findings["full hosting and a TLS topic"] = w.nagFindings(cdk.DeploymentProps{
		Jobs:    []cdk.SingletonJobProps{{Spec: partitioned, Code: w.code}},
		Topic:   awssns.NewTopic(w.stack, new("OnCall"), &awssns.TopicProps{EnforceSSL: new(true)}),
		Hosting: hosting,
	})

	var found []string
	for name, list := range findings {
		text := strings.Join(list, "\n")
		golden.Text(t, text, name)
		found = append(found, nagRule.FindAllString(text, -1)...)
	}
	slices.Sort(found)

	comment, err := os.ReadFile("doc.go")
	if err != nil {
		t.Fatal(err)
	}
	documented := nagRule.FindAllString(string(comment), -1)
	slices.Sort(documented)

	if found, documented := slices.Compact(found), slices.Compact(documented); !slices.Equal(found, documented) {
		t.Errorf("cdk-nag reports %v, but doc.go explains %v", found, documented)
	}
}
