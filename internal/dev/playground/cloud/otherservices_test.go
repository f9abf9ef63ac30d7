package cloud

import (
	"context"
	"io"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"testing"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/credentials"
	"github.com/aws/aws-sdk-go-v2/service/dynamodb"
	"github.com/aws/aws-sdk-go-v2/service/eventbridge"
	"github.com/aws/aws-sdk-go-v2/service/sqs"
	"github.com/aws/aws-sdk-go-v2/service/ssm"

	"github.com/solotick/solotick/internal/contract/manifest"
)

// A request is forwarded only if a function sent it and its target is not emulated. It is
// re-signed with the profile's credentials.
func TestProfileForwarding(t *testing.T) {
	var forwarded []string
	account := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		body, _ := io.ReadAll(r.Body)
		signed := r.Header.Get("Authorization")
		if !strings.Contains(signed, "Credential=AKIAREAL/") || r.Header.Get("X-Amz-Security-Token") != "token" || strings.Contains(signed+string(body), "LOCAL") {
			t.Errorf("request signed by %s", signed)
		}
		forwarded = append(forwarded, signatureOf(r).service+" "+signatureOf(r).region+" "+r.Header.Get("X-Amz-Target"))
		w.Header().Set("Content-Type", "application/x-amz-json-1.0")
		_, _ = io.WriteString(w, `{"MessageId":"1","Parameters":[]}`)
	}))
	defer account.Close()
	a, config := newAccount(t, func([]byte) {})
	a.Profile = NewProfile("dev", aws.Config{BaseEndpoint: &account.URL, Credentials: credentials.NewStaticCredentialsProvider("AKIAREAL", "secret", "token")})
	var used []string
	a.Profile.Used = func(address string) { used = append(used, address) }
	config.Region = "eu-central-1"
	config.Retryer = func() aws.Retryer { return aws.NopRetryer{} }
	ctx := context.Background()
	send := func(config aws.Config) (failed []string) {
		for name, call := range map[string]func() error{
			"sqs": func() error {
				_, err := sqs.NewFromConfig(config).SendMessage(ctx, &sqs.SendMessageInput{QueueUrl: aws.String("https://sqs.eu-central-1.amazonaws.com/1/mails"), MessageBody: aws.String("hi")})
				return err
			},
			"ssm": func() error {
				_, err := ssm.NewFromConfig(config).GetParametersByPath(ctx, &ssm.GetParametersByPathInput{Path: aws.String("/acme/prod")})
				return err
			},
			"own ssm": func() error {
				_, err := ssm.NewFromConfig(config).GetParametersByPath(ctx, &ssm.GetParametersByPathInput{Path: aws.String(manifest.Path("local"))})
				return err
			},
			"own sqs": func() error {
				_, err := sqs.NewFromConfig(config).ReceiveMessage(ctx, &sqs.ReceiveMessageInput{QueueUrl: aws.String("http://x/failed")})
				return err
			},
			"dynamodb": func() error {
				_, err := dynamodb.NewFromConfig(config).ListTables(ctx, &dynamodb.ListTablesInput{})
				return err
			},
			"events": func() error {
				_, err := eventbridge.NewFromConfig(config).ListRules(ctx, &eventbridge.ListRulesInput{})
				return err
			},
		} {
			if call() != nil {
				failed = append(failed, name)
			}
		}
		slices.Sort(failed)
		return failed
	}
	if failed := send(config); len(forwarded) > 0 || !slices.Contains(failed, "sqs") {
		t.Errorf("with the wrong key: forwarded %v, rejected %v", forwarded, failed)
	}
	config.Credentials = credentials.NewStaticCredentialsProvider(a.Profile.Key, "local", "")
	failed := send(config)
	slices.Sort(forwarded)
	if want := []string{"sqs eu-central-1 AmazonSQS.SendMessage", "ssm eu-central-1 AmazonSSM.GetParametersByPath"}; !slices.Equal(forwarded, want) || !slices.Equal(failed, []string{"dynamodb", "events"}) {
		t.Errorf("forwarded %v, rejected %v", forwarded, failed)
	}
	if len(used) != 1 {
		t.Errorf("Used was called with %v", used)
	}
}

func TestRejectionSuggestsProfileOnlyIfItHelps(t *testing.T) {
	const advice = "to use your real AWS account, pass --profile"
	a, config := newAccount(t, func([]byte) {})
	getSecret := func() error {
		_, err := ssm.NewFromConfig(config).GetParameter(t.Context(), &ssm.GetParameterInput{Name: aws.String("password")})
		return err
	}

	if err := getSecret(); err == nil || !strings.Contains(err.Error(), advice) {
		t.Errorf("without a profile: got %v, want the advice", err)
	}

	_, err := eventbridge.NewFromConfig(config).ListRules(t.Context(), &eventbridge.ListRulesInput{})
	if err == nil || strings.Contains(err.Error(), advice) {
		t.Errorf("for a service that is never forwarded: got %v, want an error without the advice", err)
	}

	a.Profile = NewProfile("dev", config)
	if err := getSecret(); err == nil || strings.Contains(err.Error(), advice) {
		t.Errorf("with a profile, but not from a function: got %v, want an error without the advice", err)
	}
}

func TestProfileServiceAddress(t *testing.T) {
	for service, want := range map[string]string{
		"sqs": "https://sqs.eu-west-1.amazonaws.com", "ses": "https://email.eu-west-1.amazonaws.com", "iam": "https://iam.amazonaws.com",
	} {
		if at, _, err := NewProfile("dev", aws.Config{}).address(service, "eu-west-1"); err != nil || at.String() != want {
			t.Errorf("address(%s) = %v, %v, want %s", service, at, err, want)
		}
	}
}
