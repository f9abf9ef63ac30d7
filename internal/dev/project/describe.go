package project

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"sync"
	"time"

	"github.com/solotick/solotick/internal/describe"
	"github.com/solotick/solotick/internal/toolkit/group"
)

// describeAll starts all programs at once, and has each say which job it is.
func (l *loader) describeAll(ctx context.Context, programs []program) error {
	scratch, err := os.MkdirTemp("", "solotick-")
	if err != nil {
		return err
	}
	defer os.RemoveAll(scratch)
	endpoint, closeEndpoint, err := deadEndpoint(ctx)
	if err != nil {
		return err
	}
	defer closeEndpoint()
	env := l.isolatedEnv(endpoint)
	var running sync.WaitGroup
	for i := range programs {
		running.Go(func() {
			p := &programs[i]
			p.description, p.note = l.describe(ctx, p, filepath.Join(scratch, strconv.Itoa(i)), env)
		})
	}
	running.Wait()
	return context.Cause(ctx)
}

// deadEndpoint is a port of this machine that closes each connection unread, so that a request
// fails at once, and no other process can take it, until it is closed.
func deadEndpoint(ctx context.Context) (url string, closePort func(), err error) {
	port, err := new(net.ListenConfig).Listen(ctx, "tcp", "127.0.0.1:0")
	if err != nil {
		return "", nil, err
	}
	var accepting sync.WaitGroup
	accepting.Go(func() {
		for conn, err := port.Accept(); err == nil; conn, err = port.Accept() {
			_ = conn.Close()
		}
	})
	return "http://" + port.Addr().String(), func() { _ = port.Close(); accepting.Wait() }, nil
}

// isolatedEnv is an environment in which a program reaches no AWS and knows no credentials,
// with what the user gives it and nothing else of his shell.
func (l *loader) isolatedEnv(endpoint string) map[string]string {
	env := map[string]string{}
	for _, name := range []string{"PATH", "HOME", "TMPDIR", "USER", "LANG", "TZ"} {
		if value, is := os.LookupEnv(name); is {
			env[name] = value
		}
	}
	maps.Copy(env, l.input.env)
	// The endpoint of a single service is meant for the job's work.
	maps.DeleteFunc(env, func(name, _ string) bool { return strings.HasPrefix(name, "AWS_ENDPOINT_URL_") })
	maps.Copy(env, NoAccount())
	env["AWS_ENDPOINT_URL"] = endpoint
	maps.Copy(env, l.specVariable())
	return env
}

// NoAccount are the variables by which a program finds no credentials and no profile of the
// user's, whatever AWS SDK it uses, and follows the endpoint that it is given.
func NoAccount() map[string]string {
	return map[string]string{
		"AWS_REGION":                          "us-east-1",
		"AWS_DEFAULT_REGION":                  "us-east-1", // boto3 reads no other
		"AWS_ACCESS_KEY_ID":                   "local",
		"AWS_SECRET_ACCESS_KEY":               "local",
		"AWS_CONFIG_FILE":                     os.DevNull,
		"AWS_SHARED_CREDENTIALS_FILE":         os.DevNull,
		"AWS_EC2_METADATA_DISABLED":           "true",
		"AWS_IGNORE_CONFIGURED_ENDPOINT_URLS": "false",
	}
}

// specVariable tells a program of the lease that counts in the place of its own.
func (l *loader) specVariable() map[string]string {
	if l.Lease == 0 {
		return nil
	}
	return map[string]string{describe.Spec: fmt.Sprintf(`{"Lease":%d}`, l.Lease)}
}

// describe starts a program and ends it with all that it has started. It returns what the
// program says, or else a note why it is left out. scratch is the beginning of the names of
// two files.
func (l *loader) describe(ctx context.Context, p *program, scratch string, env map[string]string) (description *describe.Program, note string) {
	answer := scratch + ".json"
	output, err := os.Create(scratch + ".log") // a pipe would stay open in a child of the program
	if err != nil {
		return nil, fmt.Sprintf("%s is left out: %v", p.name, err)
	}
	defer output.Close()
	ctx, cancel := context.WithTimeout(ctx, l.describeTimeout)
	defer cancel()
	cmd := exec.CommandContext(ctx, p.built)
	cmd.Dir, cmd.Stdout, cmd.Stderr = p.dir, output, output
	for name, value := range env {
		cmd.Env = append(cmd.Env, name+"="+value)
	}
	cmd.Env = append(cmd.Env, describe.File+"="+answer)
	killAll := group.Own(cmd)
	began := time.Now()
	if err := cmd.Start(); err != nil {
		return nil, fmt.Sprintf("%s is left out, because it cannot be started: %v; build it for this machine", p.name, err)
	}
	p.started = true
	err = cmd.Wait()
	timedOut := ctx.Err() != nil
	killAll()
	if text, err := os.ReadFile(answer); err == nil {
		if json.Unmarshal(text, &description) != nil || description == nil || description.Version < 1 {
			return nil, fmt.Sprintf("%s is left out: it says what it is in a form that this solotick does not know; build both from the same version", p.name)
		}
		return description, ""
	}
	end := "ended"
	if exit, is := errors.AsType[*exec.ExitError](err); timedOut {
		end = "was still running"
	} else if is {
		end = "ended with " + exit.Error()
	}
	return nil, fmt.Sprintf(`%s is left out: it %s after %s, and has not said what it is. %s
	It must get to solotick.Start: connect in the work, and not before; give the variables that it reads by --env NAME=VALUE.`,
		p.name, end, time.Since(began).Round(10*time.Millisecond), lastLines(output.Name()))
}

// lastLines are what a program printed at last, to stand below a sentence.
func lastLines(path string) string {
	const most = 5
	text, err := os.ReadFile(path)
	if err != nil || len(text) == 0 {
		return "It printed nothing."
	}
	lines := strings.Split(strings.TrimSpace(string(text)), "\n")
	return "It printed:\n\t\t" + strings.Join(lines[max(0, len(lines)-most):], "\n\t\t")
}
