package operator

import (
	"context"
	"time"

	"github.com/aws/aws-sdk-go-v2/service/sns"

	"github.com/solotick/solotick/internal/monitor/alert"
)

// topicTimeout is short, because the request is optional, and the caller's VPC may have no route to SNS.
const topicTimeout = 2 * time.Second

// TopicWarnings returns one warning if the topic of the alerts has no confirmed subscription. It returns none if
// the subscriptions cannot be listed, as without the optional permission.
func (c *Client) TopicWarnings(ctx context.Context) []string {
	topic := c.Manifest.Topic
	if topic == "" {
		return nil
	}

	ctx, cancel := context.WithTimeout(ctx, topicTimeout)
	defer cancel()

	audience, _ := alert.ReadAudience(ctx, sns.NewFromConfig(c.AWS.Config), topic)
	if audience == alert.Subscribed {
		return nil
	}
	return []string{"alerts reach nobody through the topic " + topic + ", because " + audience.Remedy(topic, c.AWS.Command)}
}
