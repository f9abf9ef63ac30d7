package connect

import (
	"testing"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/sqs"
)

func TestOneEndpointIgnoresMockOfService(t *testing.T) {
	const playground, mock = "http://127.0.0.1:1", "http://127.0.0.1:2"
	t.Setenv("AWS_ENDPOINT_URL", playground)
	t.Setenv("AWS_ENDPOINT_URL_SQS", mock)
	for one, want := range map[bool]string{false: mock, true: playground} {
		c, err := Access{Endpoint: playground, OneEndpoint: one}.Connect(t.Context())
		if err != nil {
			t.Fatal(err)
		}
		if got := aws.ToString(sqs.NewFromConfig(c.Config).Options().BaseEndpoint); got != want {
			t.Errorf("OneEndpoint %t: SQS requests go to %s, want %s", one, got, want)
		}
	}
}
