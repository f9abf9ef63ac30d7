package playground

import (
	"context"
	"errors"
	"fmt"
	"net/url"
	"strings"
	"sync"

	"github.com/solotick/solotick/internal/base/loopback"
	"github.com/solotick/solotick/internal/dev/endpoint"
)

// relays holds the servers that forward the jobs' requests to local HTTP services; see [Options.RelayURLs].
type relays struct {
	mu      sync.Mutex
	servers map[relayKey]*endpoint.Server
}

type relayKey struct{ job, host string }

// relayURLs changes the local URLs in a function's relayed variables to point at relays.
func (p *Playground) relayURLs(ctx context.Context, j *deployedJob, env map[string]string) error {
	if !p.options.RelayURLs {
		return nil
	}

	for _, name := range j.Relayed {
		u, err := url.Parse(env[name])
		if err != nil || u.Scheme != "http" || u.User != nil || !loopback.Is(u.Hostname()) {
			continue
		}

		relay, err := p.relay(ctx, relayKey{j.Spec.Name, u.Host})
		if err != nil {
			return fmt.Errorf("relay %s of job %s: %w", name, j.Spec.Name, err)
		}
		env[name] = strings.Replace(env[name], "http://"+u.Host, relay, 1)
	}
	return nil
}

// relay returns the URL of a relay, and starts it if necessary.
func (p *Playground) relay(ctx context.Context, key relayKey) (string, error) {
	p.relays.mu.Lock()
	defer p.relays.mu.Unlock()
	if server := p.relays.servers[key]; server != nil {
		return server.URL, nil
	}

	origin := &url.URL{Scheme: "http", Host: key.host}
	server, err := endpoint.Serve(ctx, "127.0.0.1:0", loopback.GuardAPI(p.Endpoint.Relay(endpoint.Relay{
		Origin: origin,
		Sender: func(token int64) string { return p.Board.CallerWithToken(key.job, token) },
		Unreachable: func(err error) {
			p.Board.AddLine(key.job, "trouble", fmt.Sprintf("no response from %s: %v", origin, err))
		},
	})))
	if err != nil {
		return "", err
	}

	if p.relays.servers == nil {
		p.relays.servers = map[relayKey]*endpoint.Server{}
	}
	p.relays.servers[key] = server
	p.Board.AddLine(key.job, "", fmt.Sprintf("requests to %s go through %s, so that this page can show fenced writes", origin, server.URL))
	return server.URL, nil
}

func (r *relays) close(ctx context.Context) (err error) {
	r.mu.Lock()
	servers := r.servers
	r.servers = nil
	r.mu.Unlock()

	for _, server := range servers {
		err = errors.Join(err, server.Close(ctx))
	}
	return err
}
