package invoke

import (
	"bytes"
	"context"
	"fmt"
	"os"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/aws/aws-lambda-go/lambdacontext"
	"github.com/aws/aws-sdk-go-v2/config"
	awslambda "github.com/aws/aws-sdk-go-v2/service/lambda"
	"github.com/aws/aws-sdk-go-v2/service/lambda/types"
	"github.com/aws/smithy-go/middleware"

	"github.com/solotick/solotick/internal/base/httpclient"
	"github.com/solotick/solotick/internal/dev/playground"
)

// processPage logs a page's number and invokes its own function for the next page.
func processPage(ctx context.Context, in struct{ Page int }) (int, error) {
	fmt.Println("processing page", in.Page)
	switch strconv.Itoa(in.Page) {
	case os.Getenv("FAILS"):
		return 0, fmt.Errorf("page %d is invalid\x1b", in.Page)
	case os.Getenv("PAGES"):
		return in.Page, nil
	}
	cfg, err := config.LoadDefaultConfig(ctx, config.WithAPIOptions([]func(*middleware.Stack) error{httpclient.PlainBodies}))
	if err != nil {
		return 0, err
	}
	self, _ := lambdacontext.FromContext(ctx)
	_, err = awslambda.NewFromConfig(cfg).Invoke(ctx, &awslambda.InvokeInput{
		FunctionName: &self.InvokedFunctionArn, InvocationType: types.InvocationTypeEvent, Payload: fmt.Appendf(nil, `{"Page": %d}`, in.Page+1),
	})
	return in.Page, err
}

func TestLocalWaitsForSelfInvocations(t *testing.T) {
	for fails, want := range map[string]struct {
		invocations int
		log         string
	}{
		"":  {4, "processing page 3\n"},
		"2": {5, `(RetriesExhausted): errorString: page 2 is invalid\x1b` + "\n"},
	} {
		proj := newProject(t)
		proj.Functions[0].Env, proj.Functions[0].Spec.Retries = map[string]string{"PAGES": "3", "FAILS": fails}, 2
		var log, response bytes.Buffer
		ok, err := Local(t.Context(), Options{Options: playground.Options{Project: proj}, Log: &log, Response: &response})
		if err != nil || ok != (fails == "") || response.String() != "0\n" || strings.Count(log.String(), "processing") != want.invocations || !strings.Contains(log.String(), want.log) {
			t.Errorf("failing page %q: %v, %v, response %s, log %s", fails, ok, err, &response, &log)
		}
	}
}

func TestDatesWaitsForSelfInvocationsAfterEachTick(t *testing.T) {
	proj := newProject(t)
	f := &proj.Functions[0]
	f.Env["PAGES"], f.Spec.Schedule, f.Spec.Lease = "2", "cron(0 2 * * ? *)", 10*time.Second
	var log, response bytes.Buffer
	ok, err := Dates(t.Context(), Options{Options: playground.Options{Project: proj}, Log: &log, Response: &response}, playground.Dates{From: "2030-12-01", To: "2030-12-02"})
	first, second, _ := strings.Cut(log.String(), "2 of 2: ")
	if err != nil || !ok || strings.Count(first, "processing") != 3 || strings.Count(second, "processing") != 3 {
		t.Errorf("%v, %v, log %s", ok, err, &log)
	}
}
