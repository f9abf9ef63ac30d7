package observer

import (
	"context"
	"errors"
	"log/slog"
	"time"

	"github.com/aws/aws-sdk-go-v2/service/sns"

	"github.com/solotick/solotick/internal/contract/overdue"
	"github.com/solotick/solotick/internal/monitor/alert"
	"github.com/solotick/solotick/internal/monitor/ownitems"
)

// subscriptionInterval ends between two checks, so that the daily check does not drift.
const subscriptionInterval = 24*time.Hour - overdue.Every/2

// subscription restores the email subscriptions of solotick's own topic. One visit of an alert's unsubscribe link ends a
// subscription, and a mail scanner can make that visit.
type subscription struct {
	client    *sns.Client
	topic     string
	addresses []string
	items     ownitems.Table
	key       string // the partition key of its two turns
}

// restore subscribes the addresses once a day, if the topic has no confirmed subscription. It does nothing if s is
// nil. It only logs an error, because a failed check would raise an alarm on the same topic.
func (s *subscription) restore(ctx context.Context, logger *slog.Logger) {
	if s == nil {
		return
	}

	ctx, cancel := context.WithTimeout(ctx, requestTimeout)
	defer cancel()

	due, err := s.isDue(ctx)
	if due {
		err = s.subscribeIfSilent(ctx, logger)
	}
	if err != nil {
		logger.LogAttrs(ctx, slog.LevelWarn, "email subscription not checked or restored", slog.String("error", err.Error()))
	}
}

// isDue takes the day's turn. The very first turn is not due, because the deployment has just subscribed the
// addresses, or is about to.
func (s *subscription) isDue(ctx context.Context) (bool, error) {
	now := time.Now()
	gotTurn, err := s.items.TakeTurn(ctx, s.key, "day", now, now.Add(subscriptionInterval))
	if !gotTurn {
		return false, err
	}

	isFirst, err := s.items.TakeTurn(ctx, s.key, "first", time.UnixMilli(0), now) // succeeds only without the item
	return err == nil && !isFirst, err
}

func (s *subscription) subscribeIfSilent(ctx context.Context, logger *slog.Logger) error {
	audience, err := alert.ReadAudience(ctx, s.client, s.topic)
	if audience == alert.Subscribed {
		return err
	}

	logger.LogAttrs(ctx, slog.LevelWarn, "alerts reach no subscriber; requesting a new confirmation", slog.String("topic", s.topic))
	var errs []error
	for _, address := range s.addresses {
		_, err := s.client.Subscribe(ctx, &sns.SubscribeInput{TopicArn: &s.topic, Protocol: new("email"), Endpoint: &address})
		errs = append(errs, err)
	}
	return errors.Join(errs...)
}
