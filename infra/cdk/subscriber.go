package cdk

import (
	"reflect"
	"slices"
	"strings"

	"github.com/aws/aws-cdk-go/awscdk/v2"
	"github.com/aws/aws-cdk-go/awscdk/v2/awssns"
	"github.com/aws/constructs-go/constructs/v10"
)

const noSubscriber = `nobody would receive the jobs' alerts: call AddSubscription on the deployment's Topic, or set alertEmail in infra/main.go ` +
	`of a project from "solotick new"; to subscribe outside this app, pass your own Topic with the ID "Alarms"`

// subscriberCheck is an aspect that blocks a deployment if the app subscribes nothing to a topic. It adds an
// annotation, because a failed validation would also block `cdk ls`, `bootstrap` and `destroy`.
type subscriberCheck struct{ topic awssns.ITopic }

// Visit implements awscdk.IAspect.
func (c *subscriberCheck) Visit(node constructs.IConstruct) {
	resource, isTopic := node.(awssns.CfnTopic)
	if !isTopic || resource.Subscription() != nil {
		return
	}

	// A queue's or function's subscription belongs to the subscriber's stack.
	all := *node.Node().Root().Node().FindAll(constructs.ConstructOrder_PREORDER)
	if !slices.ContainsFunc(all, c.isSubscription) && !slices.ContainsFunc(all, c.isChatChannel) {
		awscdk.Annotations_Of(c.topic).AddError(new(noSubscriber))
	}
}

func (c *subscriberCheck) isSubscription(node constructs.IConstruct) bool {
	s, ok := node.(awssns.CfnSubscription)
	return ok && *s.TopicArn() == *c.topic.TopicArn()
}

// isChatChannel reports whether a node is a Slack or Teams channel that lists the topic. Such a channel
// subscribes itself.
func (c *subscriberCheck) isChatChannel(node constructs.IConstruct) bool {
	r, ok := node.(awscdk.CfnResource)
	if !ok || !strings.HasPrefix(*r.CfnResourceType(), "AWS::Chatbot::") {
		return false
	}

	stack := awscdk.Stack_Of(c.topic)
	own := resolveIn(stack, c.topic.TopicArn())
	listed, _ := resolveIn(stack, (*r.CfnProperties())["snsTopicArns"]).([]any)
	return slices.ContainsFunc(listed, func(arn any) bool { return reflect.DeepEqual(arn, own) })
}
