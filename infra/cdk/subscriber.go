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
//
// It also tells the observer the topic's email addresses, which the app adds after [NewDeployment] has returned.
type subscriberCheck struct {
	topic    awssns.ITopic
	observer *Observer
}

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
	if addresses := c.addresses(all); len(addresses) > 0 {
		c.observer.keepSubscribed(addresses...)
	}
}

// addresses returns the email addresses that get every message. It omits a subscription with a filter or a condition,
// which the observer would not apply, and one in another stack, whose values could form a cycle.
func (c *subscriberCheck) addresses(all []constructs.IConstruct) (addresses []string) {
	for _, node := range all {
		s, ok := node.(awssns.CfnSubscription)
		if !ok || !c.isSubscription(s) || *s.Protocol() != "email" || s.Endpoint() == nil {
			continue
		}
		if s.FilterPolicy() == nil && s.CfnOptions().Condition() == nil && sameStack(s, c.topic) {
			addresses = append(addresses, *s.Endpoint())
		}
	}
	return addresses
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
