package cdk_test

import (
	"fmt"
	"strings"
	"testing"

	"github.com/aws/aws-cdk-go/awscdk/v2"
	"github.com/aws/aws-cdk-go/awscdk/v2/assertions"
	"github.com/aws/aws-cdk-go/awscdk/v2/awsec2"
	"github.com/aws/aws-cdk-go/awscdk/v2/awskms"
	"github.com/aws/aws-cdk-go/awscdk/v2/awssns"

	"github.com/solotick/solotick/internal/contract/describe"
	"github.com/solotick/solotick/internal/contract/manifest"
)

// A nested stack's name is unknown until it is deployed. Its manifest, its observer and the commands
// in its alerts must still agree on that name.
func TestDeploymentInStagesAndNestedStacks(t *testing.T) {
	const generatedName = "${AWS::StackName}"
	for name, layout := range map[string]struct {
		stages, nestedStacks int
		stackName            string
	}{
		"stack":                       {stackName: "shop"},
		"stage in a stage":            {stages: 2, stackName: "prod-prod-shop"},
		"nested stack":                {nestedStacks: 1, stackName: generatedName},
		"deeply nested":               {nestedStacks: 2, stackName: generatedName},
		"nested stack within a stage": {stages: 1, nestedStacks: 1, stackName: generatedName},
	} {
		t.Run(name, func(t *testing.T) {
			w, p := emptyWorld(t)
			stage := awscdk.Stage_Of(w.stack)
			for range layout.stages {
				stage = awscdk.NewStage(stage, new("prod"), nil)
			}
			parent := awscdk.NewStack(stage, new("shop"), inRegion)
			w.stack = parent
			for range layout.nestedStacks {
				w.stack = awscdk.NewNestedStack(w.stack, new("Jobs"), nil)
			}

			p.Vpc = awsec2.NewVpc(parent, new("Vpc"), nil)
			p.EncryptionKey = awskms.NewKey(parent, new("Key"), nil)
			p.Topic = awssns.NewTopic(parent, new("OnCall"), &awssns.TopicProps{MasterKey: p.EncryptionKey, EnforceSSL: new(true)})
			w.deployment(p)
			assertions.Template_FromStack(parent, nil) // panics if the resources form a cycle

			path := manifest.Path(layout.stackName)
			for id, parameter := range w.properties("AWS::SSM::Parameter") {
				if got := fmt.Sprint(resolve(parameter["Name"])); !strings.HasPrefix(got, path+"/") {
					t.Errorf("%s has the name %s, want a name under %s", id, got, path)
				}
			}
			template := fmt.Sprint(resolve(*w.template().ToJSON()))
			for _, want := range []string{describe.Manifest + ":" + path, ":parameter" + path, "solotick --stack " + layout.stackName + " "} {
				if !strings.Contains(template, want) {
					t.Errorf("the template lacks %q", want)
				}
			}
		})
	}
}
