//go:build starter

package starter

import (
	"flag"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/cloudformation"
	"github.com/aws/aws-sdk-go-v2/service/sns"
	"github.com/aws/aws-sdk-go-v2/service/sns/types"
	"github.com/mattn/go-shellwords"
)

// The emulator confirms an email subscription immediately.
func TestLaterStepsSubscription(t *testing.T) {
	const address, warning = "oncall@example.com", "reaches no subscriber"
	u, _ := newDeveloper(t)
	cfg := u.emulatorConfig()
	topics := sns.NewFromConfig(cfg)
	u.signIn() // the project keeps this shell's Region
	u.sh("solotick new purge && cd purge")

	steps := regexp.MustCompile("(?s)## Deploy.*?set `(\\w+)` in `(.+?)`.*?```sh\n(.+?)\n```.*?```sh\n(solotick [^\n]* check\n.+?)\n```").FindStringSubmatch(u.read("README.md"))
	if steps == nil {
		t.Fatal("the README must set the address, deploy and verify, in that order")
	}
	constant, app := steps[1], steps[2]
	deploy, verify := steps[3], "exec 2>&1\n"+steps[4]

	u.replace(app, constant+` = ""`, constant+` = "`+address+`"`)
	defer u.deleteStack(cfg, "purge")
	u.sh(deploy)
	subscription := u.onlySubscription(topics, address)

	_, err := topics.Unsubscribe(t.Context(), &sns.UnsubscribeInput{SubscriptionArn: subscription.SubscriptionArn})
	u.must(err)
	out := u.wantFailure("set -e\n"+verify, warning)
	remedy := regexp.MustCompile(`aws sns subscribe .*`).FindString(out)
	if remedy == "" {
		t.Fatal("without a subscription, check must print a remedy")
	}

	u.runSubscribe(cfg, strings.Replace(remedy, "ADDRESS", address, 1))
	u.onlySubscription(topics, address)
	if strings.Contains(u.sh(verify), warning) {
		t.Error("check still warns after its remedy")
	}
}

// onlySubscription returns the address's subscription, and stops the test unless there is exactly one.
func (u *user) onlySubscription(topics *sns.Client, address string) types.Subscription {
	u.Helper()
	listed, err := topics.ListSubscriptions(u.Context(), &sns.ListSubscriptionsInput{})
	u.must(err)

	found := slices.DeleteFunc(listed.Subscriptions, func(s types.Subscription) bool {
		return aws.ToString(s.Protocol) != "email" || aws.ToString(s.Endpoint) != address
	})
	if len(found) != 1 {
		u.Fatalf("%s has %d subscriptions, want 1", address, len(found))
	}
	return found[0]
}

// runSubscribe sends the request of an `aws sns subscribe` command, so that the test needs no AWS CLI.
func (u *user) runSubscribe(cfg aws.Config, command string) {
	u.Helper()
	args, err := shellwords.Parse(strings.TrimPrefix(command, "aws sns subscribe "))
	u.must(err)

	flags := flag.NewFlagSet("subscribe", flag.ContinueOnError)
	flags.StringVar(&cfg.Region, "region", cfg.Region, "")
	flags.String("endpoint-url", "", "") // cfg already selects the emulator
	in := &sns.SubscribeInput{
		TopicArn: flags.String("topic-arn", "", ""),
		Protocol: flags.String("protocol", "", ""),
		Endpoint: flags.String("notification-endpoint", "", ""),
	}
	u.must(flags.Parse(args))
	if flags.NArg() > 0 {
		u.Fatalf("the command has the extra arguments %q", flags.Args())
	}

	_, err = sns.NewFromConfig(cfg).Subscribe(u.Context(), in)
	u.must(err)
}

// deleteStack removes a stack's topic and schedules, because other tests share the emulator.
func (u *user) deleteStack(cfg aws.Config, name string) {
	u.Helper()
	stacks := cloudformation.NewFromConfig(cfg)
	_, err := stacks.DeleteStack(u.Context(), &cloudformation.DeleteStackInput{StackName: &name})
	u.must(err)

	deleted := cloudformation.NewStackDeleteCompleteWaiter(stacks, func(o *cloudformation.StackDeleteCompleteWaiterOptions) {
		o.MinDelay = time.Second
	})
	u.must(deleted.Wait(u.Context(), &cloudformation.DescribeStacksInput{StackName: &name}, 5*time.Minute))
}
