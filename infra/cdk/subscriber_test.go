package cdk_test

import (
	"encoding/json"
	"reflect"
	"strings"
	"testing"

	"github.com/aws/aws-cdk-go/awscdk/v2"
	"github.com/aws/aws-cdk-go/awscdk/v2/awschatbot"
	"github.com/aws/aws-cdk-go/awscdk/v2/awssns"
	"github.com/aws/aws-cdk-go/awscdk/v2/awssnssubscriptions"
	"github.com/aws/aws-cdk-go/awscdk/v2/awssqs"
)

func subscribeEmail(topic awssns.ITopic) {
	topic.AddSubscription(awssnssubscriptions.NewEmailSubscription(new("you@example.com"), nil))
}

func addSlackChannel(topic awssns.ITopic) {
	channel := awschatbot.NewSlackChannelConfiguration(awscdk.Stack_Of(topic), new("Slack"), &awschatbot.SlackChannelConfigurationProps{
		SlackChannelConfigurationName: new("alerts"), SlackWorkspaceId: new("T0123"), SlackChannelId: new("C0123"),
	})
	channel.AddNotificationTopic(topic)
}

func TestDefaultTopicRequiresSubscriber(t *testing.T) {
	for name, test := range map[string]struct {
		subscribe func(awssns.ITopic)
		errors    int
	}{
		"nothing": {func(awssns.ITopic) {}, 1},
		"only another topic": {func(topic awssns.ITopic) {
			other := awssns.NewTopic(awscdk.Stack_Of(topic), new("Orders"), nil)
			subscribeEmail(other)
			addSlackChannel(other)
		}, 1},
		"email":        {subscribeEmail, 0},
		"chat channel": {addSlackChannel, 0},
		"queue in another stack": {func(topic awssns.ITopic) {
			inbox := awssqs.NewQueue(awscdk.NewStack(awscdk.Stage_Of(topic), new("pager"), nil), new("Inbox"), nil)
			topic.AddSubscription(awssnssubscriptions.NewSqsSubscription(inbox, nil))
		}, 0},
	} {
		t.Run(name, func(t *testing.T) {
			w, p := emptyWorld(t)
			p.Jobs = p.Jobs[1:]
			test.subscribe(w.deployment(p).Topic)
			w.template() // runs the aspects

			if got := annotations(w.stack, "error"); len(got) != test.errors {
				t.Errorf("got the errors %q, want %d", got, test.errors)
			}
		})
	}
}

func TestObserverMaySubscribeOnlyAddressesOfDefaultTopic(t *testing.T) {
	for name, test := range map[string]struct {
		ownTopic  bool
		subscribe func(awssns.ITopic)
		want      int
	}{
		"email":            {false, subscribeEmail, 1},
		"chat channel":     {false, addSlackChannel, 0},
		"the user's topic": {true, subscribeEmail, 0},
	} {
		t.Run(name, func(t *testing.T) {
			w, p := emptyWorld(t)
			p.Jobs = p.Jobs[1:2]
			if test.ownTopic {
				p.Topic = awssns.NewTopic(w.stack, new("Shared"), nil)
			}
			test.subscribe(w.deployment(p).Topic)

			text, err := json.Marshal(w.template().ToJSON())
			if err != nil {
				t.Fatal(err)
			}
			for part, want := range map[string]int{
				`"SOLOTICK_ALERT_EMAIL":"you@example.com"`: test.want, `"sns:Subscribe"`: test.want, `"sns:ListSubscriptionsByTopic"`: test.want, `\"topic\":`: 1,
			} {
				if got := strings.Count(string(text), part); got != want {
					t.Errorf("%s occurs %d times, want %d", part, got, want)
				}
			}
		})
	}
}

// A team that subscribes in the console must keep its deployed topic.
func TestOwnTopicRequiresNoSubscriberAndKeepsTemplate(t *testing.T) {
	before, p := emptyWorld(t)
	before.deployment(p)

	w, p := emptyWorld(t)
	p.Topic = awssns.NewTopic(w.stack, new("Alarms"), nil)
	w.deployment(p)

	if got, want := w.template().ToJSON(), before.template().ToJSON(); !reflect.DeepEqual(got, want) {
		t.Errorf("got template\n%v\nwant\n%v", got, want)
	}
	if got := annotations(w.stack, "error"); got != nil {
		t.Errorf("got the errors %q", got)
	}
}
