package alert

import (
	"context"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/aws/arn"
	"github.com/aws/aws-sdk-go-v2/service/sns"
)

// Audience says whether a topic's messages reach a subscriber.
type Audience int

// The audiences.
const (
	Subscribed   Audience = iota // a subscription is confirmed
	Unconfirmed                  // none is confirmed, but one is pending
	Unsubscribed                 // none is confirmed or pending
)

// ReadAudience lists a topic's subscriptions, because the counts in its attributes lag behind them. After an error, the
// result is Subscribed, because the topic may work.
func ReadAudience(ctx context.Context, client sns.ListSubscriptionsByTopicAPIClient, topic string) (Audience, error) {
	audience := Unsubscribed
	in := &sns.ListSubscriptionsByTopicInput{TopicArn: &topic}
	for pages := sns.NewListSubscriptionsByTopicPaginator(client, in); pages.HasMorePages(); {
		page, err := pages.NextPage(ctx)
		if err != nil {
			return Subscribed, err
		}

		for _, subscription := range page.Subscriptions {
			// An inactive subscription has "PendingConfirmation" or "Deleted" instead of an ARN.
			id := aws.ToString(subscription.SubscriptionArn)
			if arn.IsARN(id) {
				return Subscribed, nil
			}
			if id == "PendingConfirmation" {
				audience = Unconfirmed
			}
		}
	}
	return audience, nil
}

// Remedy says why a topic reaches no subscriber, and what to do. The awsCommand function formats an AWS CLI command.
func (a Audience) Remedy(topic string, awsCommand func(words ...string) string) string {
	if a == Unconfirmed {
		return "its subscription is pending. Confirm the email that SNS sent, or subscribe again (see docs/alerts.md#add-or-restore-an-email-subscription)"
	}
	return "it has no subscription. Run this command with your email address, and confirm the email: " +
		awsCommand("sns", "subscribe", "--topic-arn", topic, "--protocol", "email", "--notification-endpoint", "ADDRESS")
}
