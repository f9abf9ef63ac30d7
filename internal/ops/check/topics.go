package check

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/aws/aws-sdk-go-v2/aws/arn"
	metrictypes "github.com/aws/aws-sdk-go-v2/service/cloudwatch/types"
	"github.com/aws/aws-sdk-go-v2/service/sns"

	"github.com/solotick/solotick/internal/base/awserr"
	"github.com/solotick/solotick/internal/contract/installation"
	"github.com/solotick/solotick/internal/monitor/alert"
	"github.com/solotick/solotick/internal/monitor/discovery"
)

// topicTimeout limits the requests about topics, because the caller's VPC may have no route to SNS.
const topicTimeout = 30 * time.Second

// topicFault is the reason that a topic is silent: its messages reach no subscriber.
type topicFault int

const (
	noFault topicFault = iota
	noSubscriber
	unconfirmed
	topicDeleted
	managedKey
)

// topicState is the result of reading a topic. The zero value is a topic that may work.
type topicState struct {
	fault         topicFault // for every sender
	hasManagedKey bool
	inAccount     bool
}

// sender is an alarm or the observer.
type sender struct {
	destinations []string // ARNs
	isObserver   bool
}

// faultFor returns why the topic is silent for a sender. The policy of the AWS managed key admits every
// role of the topic's account that publishes through SNS, but not CloudWatch.
func (t topicState) faultFor(s sender) topicFault {
	canUseManagedKey := s.isObserver && t.inAccount
	if t.hasManagedKey && !canUseManagedKey {
		return managedKey
	}
	return t.fault
}

// describeSilentTopics names the silent topics for a finding.
func describeSilentTopics(silent map[string]topicFault) string {
	topics := slices.Sorted(maps.Keys(silent))
	return "no reachable subscriber on " + strings.Join(topics, " or ") + "; if you page through EventBridge, pass --allow-silent-alarms"
}

// TopicRemedies returns the cause and the remedy for each silent topic that [Stack.Run] found. The
// awsCommand function formats an AWS CLI command. Unlike a finding, a remedy contains the account
// ID, which its command needs.
func (s *Stack) TopicRemedies(awsCommand func(words ...string) string) (remedies []string) {
	for _, topic := range slices.Sorted(maps.Keys(s.silentTopics)) {
		var cause string
		switch s.silentTopics[topic] {
		case topicDeleted:
			cause = "it does not exist. Create it again, and subscribe to it"
		case managedKey:
			cause = "CloudWatch and other accounts cannot use its key, alias/aws/sns. Use a customer managed key (see docs/permissions.md#alert-topic)"
		case unconfirmed:
			cause = alert.Unconfirmed.Remedy(topic, awsCommand)
		default:
			cause = alert.Unsubscribed.Remedy(topic, awsCommand)
		}
		remedies = append(remedies, "the topic "+topic+" reaches no subscriber, because "+cause)
	}
	return remedies
}

// inspectTopics returns the silent topics by ARN, and notes for the finding. It omits a silent topic
// if each of the topic's senders has another destination that may work.
func (s *Stack) inspectTopics(ctx context.Context, alarms []metrictypes.MetricAlarm) (silent map[string]topicFault, notes []string) {
	ctx, cancel := context.WithTimeout(ctx, topicTimeout)
	defer cancel()

	senders, err := s.senders(ctx, alarms)
	if err != nil {
		notes = append(notes, "the observer's topic was not checked, "+whyObserverUnread(err))
	}

	var distinct []string
	for _, from := range senders {
		distinct = append(distinct, from.destinations...)
	}
	slices.Sort(distinct)

	topics := map[string]topicState{}
	for _, action := range slices.Compact(distinct) {
		topic, err := arn.Parse(action)
		if err != nil || topic.Service != "sns" {
			continue
		}
		if topic.Region != s.Region() {
			notes = append(notes, fmt.Sprintf("the topic %s was not checked, because it is in %s", topic.Resource, topic.Region))
			continue
		}

		topics[action], err = s.readTopic(ctx, topic)
		if err != nil {
			notes = append(notes, fmt.Sprintf("the topic %s was not checked, which needs the optional permissions sns:GetTopicAttributes and sns:ListSubscriptionsByTopic (%s)", topic.Resource, causeOf(err)))
		}
	}

	silent = map[string]topicFault{}
	for _, from := range senders {
		mayWork := func(action string) bool { return topics[action].faultFor(from) == noFault }
		if slices.ContainsFunc(from.destinations, mayWork) {
			continue
		}
		for _, topic := range from.destinations {
			silent[topic] = cmp.Or(silent[topic], topics[topic].faultFor(from))
		}
	}
	return silent, notes
}

// senders returns the alarms and the observer. The observer is a separate sender, because
// it sends the jobs' alerts to only one of the alarms' topics. After an error, the result omits the observer.
func (s *Stack) senders(ctx context.Context, alarms []metrictypes.MetricAlarm) (all []sender, _ error) {
	for _, a := range alarms {
		all = append(all, sender{destinations: a.AlarmActions})
	}

	observer := s.Manifest.Alerts
	if s.installation {
		observer = installation.Observer
	}
	if observer == "" {
		return all, nil
	}

	variables, err := discovery.ObserverVariables(ctx, s.AWS.Lambda, observer)
	if err != nil {
		return all, err
	}
	return append(all, sender{destinations: []string{variables[installation.TopicVariable]}, isObserver: true}), nil
}

// whyObserverUnread ends the note about an error from [discovery.ObserverVariables].
func whyObserverUnread(err error) string {
	switch {
	case errors.Is(err, discovery.ErrNoObserver):
		return "because the observer does not exist"
	case isDenied(err):
		return "which needs lambda:GetFunctionConfiguration on the observer (" + causeOf(err) + ")"
	default:
		return "because the observer is unreadable (" + causeOf(err) + ")"
	}
}

// readTopic returns what it could read of a topic, even after an error.
func (s *Stack) readTopic(ctx context.Context, topic arn.ARN) (topicState, error) {
	out, err := s.AWS.SNS.GetTopicAttributes(ctx, &sns.GetTopicAttributesInput{TopicArn: new(topic.String())})
	if awserr.HasCode(err, "NotFound") {
		return topicState{fault: topicDeleted}, nil
	}
	if err != nil {
		return topicState{}, err
	}

	state := topicState{
		hasManagedKey: strings.HasSuffix(out.Attributes["KmsMasterKeyId"], "alias/aws/sns"),
		inAccount:     topic.AccountID == s.account.AccountID,
	}
	audience, err := alert.ReadAudience(ctx, s.AWS.SNS, topic.String())
	state.fault = map[alert.Audience]topicFault{alert.Unconfirmed: unconfirmed, alert.Unsubscribed: noSubscriber}[audience]
	return state, err
}
