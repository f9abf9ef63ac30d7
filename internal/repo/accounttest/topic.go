package accounttest

import (
	"fmt"
	"net/http"
)

// The values of [Account.Subscriptions], which SNS lists as a subscription's ARN.
const (
	Confirmed = "arn:aws:sns:us-east-1:000000000000:alerts:1"
	Pending   = "PendingConfirmation"
	Deleted   = "Deleted"
)

func (a *Account) serveTopic(w http.ResponseWriter, r *http.Request, operation string) {
	switch operation {
	case "Subscribe":
		a.Edit(func() { a.Subscriptions[r.FormValue("Endpoint")] = Pending })
		fmt.Fprint(w, "<SubscribeResponse><SubscribeResult/></SubscribeResponse>")
	case "ListSubscriptionsByTopic":
		a.listSubscriptions(w)
	default:
		a.publish(w, r)
	}
}

func (a *Account) listSubscriptions(w http.ResponseWriter) {
	a.mu.Lock()
	defer a.mu.Unlock()

	fmt.Fprint(w, "<ListSubscriptionsByTopicResponse><ListSubscriptionsByTopicResult><Subscriptions>")
	for _, state := range a.Subscriptions {
		fmt.Fprintf(w, "<member><SubscriptionArn>%s</SubscriptionArn></member>", state)
	}
	fmt.Fprint(w, "</Subscriptions></ListSubscriptionsByTopicResult></ListSubscriptionsByTopicResponse>")
}
