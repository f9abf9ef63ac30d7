//go:build compat

package compat

import (
	"bytes"
	"path"
	"regexp"
	"testing"
)

// clientManifests are the files that state the clients' versions.
var clientManifests = []string{"clients/python/pyproject.toml", "clients/node/package.json"}

var versionLine = regexp.MustCompile(`(?m)^ *"?version"? *[:=] *"([^"]+)"`)

func clientVersion(t *testing.T, manifest []byte) string {
	t.Helper()
	match := versionLine.FindSubmatch(manifest)
	if match == nil {
		t.Fatalf("no version in:\n%s", manifest)
	}
	return string(match[1])
}

// pip does not install a wheel over one of the same version, so users would keep the old client.
func TestChangedClientHasNewVersion(t *testing.T) {
	for _, manifest := range clientManifests {
		version := clientVersion(t, readFile(t, repository, manifest))
		released := clientVersion(t, output(t, repository, "git", "show", latest+":"+manifest))
		changed := output(t, repository, "git", "diff", "--name-only", latest, "--", path.Dir(manifest))
		if version == released && len(changed) > 0 {
			t.Errorf("raise the version in %s: release %s also had %s, and these files have changed:\n%s", manifest, latest, version, changed)
		}
	}
}

// A package can include only files from its own directory, so each client has a copy of the license.
func TestClientsHaveLicense(t *testing.T) {
	for _, manifest := range clientManifests {
		file := path.Join(path.Dir(manifest), "LICENSE")
		if !bytes.Equal(readFile(t, repository, file), readFile(t, repository, "LICENSE")) {
			t.Errorf("%s differs from LICENSE: copy it again", file)
		}
	}
}
