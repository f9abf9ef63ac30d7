package runapi

import (
	"slices"
	"strings"
	"testing"
)

func TestEnviron(t *testing.T) {
	for _, name := range []string{"HTTP_PROXY", "http_proxy", "ALL_PROXY", "all_proxy"} {
		t.Setenv(name, "") // a proxy adds NO_PROXY to the result
	}

	w := newFixture(t)
	if got := w.server.Environ(); len(got) != 1 || !strings.HasPrefix(got[0], "SOLOTICK_RUN=http://127.0.0.1:") {
		t.Errorf("got %q, want only SOLOTICK_RUN", got)
	}
	fenced := newFixture(t, func(c *Config) { c.Fence = true })
	if got, want := fenced.server.Environ(), "AWS_ENDPOINT_URL_DYNAMODB="+fenced.server.url; !slices.Contains(got, want) {
		t.Errorf("got %v, want it to contain %s", got, want)
	}
}

// NO_PROXY must include 127.0.0.1, because a remote HTTP proxy cannot reach the run API there.
func TestNoProxyIncludesLoopback(t *testing.T) {
	for name, c := range map[string]struct {
		env  map[string]string
		want []string
	}{
		"no proxy":   {nil, nil},
		"a proxy":    {map[string]string{"HTTP_PROXY": "http://proxy:1"}, []string{"NO_PROXY=127.0.0.1"}},
		"exceptions": {map[string]string{"http_proxy": "http://proxy:1", "no_proxy": "a", "NO_PROXY": "b"}, []string{"no_proxy=a,127.0.0.1", "NO_PROXY=b,127.0.0.1"}},
	} {
		if got := noProxy(func(name string) string { return c.env[name] }); !slices.Equal(got, c.want) {
			t.Errorf("%s: got %v, want %v", name, got, c.want)
		}
	}
}

func TestSetFence(t *testing.T) {
	for value, want := range map[string]Config{
		"":                                     {},
		"dynamodb":                             {Fence: true},
		"dynamodb, ReturnValues,CreateBackup,": {Fence: true, Unfenced: []string{"ReturnValues", "CreateBackup"}},
	} {
		var got Config
		if err := got.SetFence(value); err != nil || got.Fence != want.Fence || !slices.Equal(got.Unfenced, want.Unfenced) {
			t.Errorf("%q: got %+v, %v, want %+v", value, got, err, want)
		}
	}
	for value, want := range map[string]string{"yes": `begin with "dynamodb"`, "dynamodb,returnvalues": `"returnvalues"`, "dynamodb,PutItem": `"PutItem"`} {
		if err := new(Config).SetFence(value); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%q: %v", value, err)
		}
	}
	t.Setenv(ignoresEndpoints, "True")
	if _, err := Listen(t.Context(), Config{Client: newFixture(t).db.Client(), Fence: true}); err == nil || !strings.Contains(err.Error(), ignoresEndpoints) {
		t.Error(err)
	}
}
