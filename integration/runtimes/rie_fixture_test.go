//go:build runtimes

package runtimes

import (
	"cmp"
	"crypto/rand"
	"encoding/json"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/solotick/solotick/internal/repo/wrappertest"
	"github.com/solotick/solotick/lockkit/dynamotest"
	"github.com/solotick/solotick/lockkit/singleton"
)

// rieFunction is the ARN that the emulator gives the function.
const rieFunction = "arn:aws:lambda:us-east-1:012345678912:function:test_function"

// rie is a function on AWS's Runtime Interface Emulator, which has the Runtime and Extensions APIs
// with their states. It has one environment, and does not freeze it or retry events.
type rie struct {
	*testing.T
	db      *dynamotest.DB
	address string
	logFile string
}

// startRIE starts the emulator with a function's command line and variables.
func startRIE(t *testing.T, dir string, timeout time.Duration, command []string, variables ...string) *rie {
	t.Helper()
	if os.Getenv("RIE") == "" {
		t.Fatal("RIE is not set: run `make test-runtimes`")
	}
	r := &rie{T: t, db: dynamotest.New(), logFile: filepath.Join(t.TempDir(), "log")}
	r.must(dynamotest.CreateTable(t.Context(), r.db.Client(), wrappertest.Table, "pk", "sk"))
	table := httptest.NewServer(r.db)
	t.Cleanup(table.Close)
	log, err := os.Create(r.logFile)
	r.must(err)
	defer log.Close()

	r.address = r.reserveAddress()
	runtimeAPI := r.reserveAddress()
	cmd := exec.CommandContext(t.Context(), os.Getenv("RIE"), append([]string{"--runtime-interface-emulator-address", r.address, "--runtime-api-address", runtimeAPI}, command...)...)
	cmd.Dir, cmd.Stdout, cmd.Stderr = dir, log, log
	cmd.Env = append([]string{
		"PATH=" + os.Getenv("PATH"), "PYTHONDONTWRITEBYTECODE=1", fmt.Sprint("AWS_LAMBDA_FUNCTION_TIMEOUT=", timeout.Seconds()),
		"SOLOTICK_LOCK_TABLE=" + wrappertest.Table, "AWS_ENDPOINT_URL=" + table.URL,
		"AWS_REGION=us-east-1", "AWS_ACCESS_KEY_ID=test", "AWS_SECRET_ACCESS_KEY=test", "AWS_EC2_METADATA_DISABLED=true",
	}, variables...)
	// After SIGTERM, the emulator ends the function's processes.
	cmd.Cancel, cmd.WaitDelay = func() error { return cmd.Process.Signal(syscall.SIGTERM) }, time.Minute
	r.must(cmd.Start())
	t.Cleanup(func() {
		if _ = cmd.Wait(); t.Failed() { // Wait reports the canceled context
			t.Log(r.log())
		}
	})
	r.await("the emulator's port", func() bool {
		conn, err := new(net.Dialer).DialContext(t.Context(), "tcp", r.address)
		return err == nil && conn.Close() == nil
	})
	return r
}

// reserveAddress returns a loopback address for the emulator, which cannot choose its own ports.
//
// A socket stays bound until the test ends, so that Linux assigns the port to no other test.
// SO_REUSEADDR still lets the emulator listen there. The socket must never listen: a process that
// another test is starting briefly inherits it, and would receive the emulator's connections.
func (r *rie) reserveAddress() string {
	socket, err := syscall.Socket(syscall.AF_INET, syscall.SOCK_STREAM, 0)
	r.must(err)
	syscall.CloseOnExec(socket)
	r.Cleanup(func() { _ = syscall.Close(socket) })

	r.must(syscall.SetsockoptInt(socket, syscall.SOL_SOCKET, syscall.SO_REUSEADDR, 1))
	r.must(syscall.Bind(socket, &syscall.SockaddrInet4{Addr: [4]byte{127, 0, 0, 1}}))

	bound, err := syscall.Getsockname(socket)
	r.must(err)
	return fmt.Sprint("127.0.0.1:", bound.(*syscall.SockaddrInet4).Port)
}

func (r *rie) must(err error) {
	r.Helper()
	if err != nil {
		r.Fatal(err)
	}
}

func (r *rie) log() string {
	text, _ := os.ReadFile(r.logFile)
	return string(text)
}

func (r *rie) await(what string, done func() bool) {
	r.Helper()
	for began := time.Now(); !done(); time.Sleep(10 * time.Millisecond) {
		if time.Since(began) > time.Minute {
			r.Fatalf("%s: timed out after a minute", what)
		}
	}
}

// rieReply holds the fields of a run's result, a handler's response and an error report.
type rieReply struct {
	Outcome                 singleton.Outcome
	Left                    int64 // the handler's remaining milliseconds
	PID                     int
	ErrorType, ErrorMessage string

	request string
	status  int // 502 if the environment failed, even after a response
	body    []byte
}

// send invokes the function. It can run on any goroutine.
func (r *rie) send(event string) rieReply {
	reply := rieReply{request: rand.Text()}
	req, err := http.NewRequestWithContext(r.Context(), http.MethodPost, "http://"+r.address+"/2015-03-31/functions/function/invocations", strings.NewReader(event))
	if err != nil {
		r.Error(err)
		return reply
	}
	req.Header.Set("X-Amzn-Requestid", reply.request)
	res, err := http.DefaultClient.Do(req)
	if err != nil {
		r.Error(err)
		return reply
	}
	defer res.Body.Close()
	reply.status = res.StatusCode
	if reply.body, err = io.ReadAll(res.Body); cmp.Or(err, json.Unmarshal(reply.body, &reply)) != nil {
		r.Errorf("%s: response %d %q, error %v", event, reply.status, reply.body, err)
	}
	return reply
}

// want checks that the invocation succeeded. The outcome is empty for the handler's own response.
func (r *rie) want(reply rieReply, outcome singleton.Outcome) rieReply {
	r.Helper()
	if reply.status != http.StatusOK || reply.ErrorType != "" || reply.Outcome != outcome {
		r.Fatalf("response %d %s, want the outcome %q", reply.status, reply.body, outcome)
	}
	return reply
}
