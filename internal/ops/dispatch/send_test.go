package dispatch

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"sync/atomic"
	"testing"
	"time"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/credentials"

	"github.com/solotick/solotick/internal/contract/manifest"
	"github.com/solotick/solotick/internal/monitor/catalog"
	"github.com/solotick/solotick/internal/ops/connect"
	"github.com/solotick/solotick/internal/ops/operator"
)

func TestInvokeRetriesWithoutLogTailOnManagedInstances(t *testing.T) {
	var runs atomic.Int32
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.Header.Get("X-Amz-Log-Type") == "Tail" {
			w.Header().Set("X-Amzn-Errortype", "InvalidParameterValueException")
			http.Error(w, `{"message":"no log tail with a capacity provider"}`, http.StatusBadRequest)
			return
		}
		runs.Add(1)
		fmt.Fprint(w, `{"outcome":"completed"}`)
	}))
	defer server.Close()
	config := aws.Config{Region: "us-east-1", BaseEndpoint: &server.URL, Credentials: credentials.NewStaticCredentialsProvider("test", "test", "")}
	conn, err := connect.Access{Resolved: &config}.Connect(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	ran, err := Run(t.Context(), &operator.Client{AWS: conn}, RunRequest{Job: catalog.FromManifest(manifest.Job{Function: "report"}), By: "test"}, time.Time{})
	if err != nil || !ran.Done() || runs.Load() != 1 {
		t.Errorf("%+v after %d runs: %v", ran, runs.Load(), err)
	}
}
