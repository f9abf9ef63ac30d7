package operator

import (
	"context"
	"slices"
	"strings"
	"time"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/eventbridge"
	"github.com/aws/aws-sdk-go-v2/service/eventbridge/types"
	"github.com/aws/aws-sdk-go-v2/service/sns"

	"github.com/solotick/solotick/internal/contract/installation"
	"github.com/solotick/solotick/internal/monitor/alert"
)

// topicTimeout is short, because the request is optional, and the caller's VPC may have no route to SNS.
const topicTimeout = 2 * time.Second

// TopicWarnings returns one warning if the topic of the alerts has no confirmed subscription, and no pager gets
// their events. It returns none if the subscriptions cannot be listed, as without the optional permission.
func (c *Client) TopicWarnings(ctx context.Context) []string {
	topic := c.Manifest.Topic
	if topic == "" {
		return nil
	}

	ctx, cancel := context.WithTimeout(ctx, topicTimeout)
	defer cancel()

	audience, _ := alert.ReadAudience(ctx, sns.NewFromConfig(c.AWS.Config), topic)
	if audience == alert.Subscribed || c.routesAlerts(ctx) {
		return nil
	}
	return []string{"alerts reach nobody through the topic " + topic + ", because " + audience.Remedy(topic, c.AWS.Command)}
}

// routesAlerts reports whether an enabled rule of the bus names the alert events. It reports false after an error.
func (c *Client) routesAlerts(ctx context.Context) bool {
	takesAlerts := func(rule types.Rule) bool {
		return rule.State != types.RuleStateDisabled && strings.Contains(aws.ToString(rule.EventPattern), installation.AlertSource)
	}

	rules := eventbridge.NewFromConfig(c.AWS.Config)
	in := &eventbridge.ListRulesInput{EventBusName: &c.Manifest.Bus}
	for more := c.Manifest.Bus != ""; more; more = in.NextToken != nil {
		page, err := rules.ListRules(ctx, in)
		if err != nil {
			return false
		}
		if slices.ContainsFunc(page.Rules, takesAlerts) {
			return true
		}
		in.NextToken = page.NextToken
	}
	return false
}
