//go:build compat

package compat

import (
	"fmt"
	"reflect"
	"testing"

	"github.com/solotick/solotick/internal/contract/manifest"
)

// parameters holds a stack's Parameter Store entries and the manifest decoded from them.
type parameters struct {
	Stored  []manifest.Parameter `json:"stored"`
	Results any                  `json:"told"`
}

func writeParameters(t *testing.T) parameters {
	t.Helper()
	var m manifest.Manifest
	n := 0
	fill(reflect.ValueOf(&m).Elem(), &n)
	for i := range 4 { // too many for one parameter
		j := m.Jobs[0]
		j.Spec.Name = fmt.Sprint("job ", i)
		m.Jobs = append(m.Jobs, j)
	}
	stored, err := m.Parameters("solotick-prod")
	if err != nil {
		t.Fatal(err)
	}
	return parameters{Stored: stored, Results: readManifest(t, stored)}
}

func readManifest(t *testing.T, stored []manifest.Parameter) any {
	t.Helper()
	m, err := manifest.Read(stored)
	if err != nil {
		t.Error(err)
	}
	return plain(t, exportedFields(m))
}

func readParameters(t *testing.T, recorded parameters) {
	t.Helper()
	for _, problem := range regressions("manifest", plain(t, recorded.Results), readManifest(t, recorded.Stored)) {
		t.Error(problem)
	}
	for i, p := range writeParameters(t).Stored { // a deployed stack has these names
		if i < len(recorded.Stored) && p.Name != recorded.Stored[i].Name {
			t.Errorf("parameter %s is now %s", recorded.Stored[i].Name, p.Name)
		}
	}
}
