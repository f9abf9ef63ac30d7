package project

import (
	"bytes"
	"cmp"
	"debug/buildinfo"
	"runtime"
	"slices"

	"github.com/solotick/solotick/internal/function/sdkcheck"
)

// onlyWraps reports whether a binary calls solotick.Wrap, and has neither compiled settings nor declared
// variables. Its description is then known. Running it could do harm, because an existing program may
// do its real work if it is started outside Lambda.
func (l *loader) onlyWraps(binary []byte) bool {
	links := func(function string) bool { return l.links(binary, function) }
	return links("Wrap") && !slices.ContainsFunc([]string{"Start", "StartWithFinal", "Table", "URL", "Text"}, links) && !isForeign(binary)
}

// isForeign reports whether a Go binary was built for a platform that cannot run locally.
func isForeign(binary []byte) bool {
	info, err := buildinfo.Read(bytes.NewReader(binary))
	if err != nil {
		return false
	}
	for _, s := range info.Settings {
		otherOS := s.Key == "GOOS" && s.Value != runtime.GOOS
		otherCPU := s.Key == "GOARCH" && s.Value != runtime.GOARCH && runtime.GOOS != "darwin" // macOS has Rosetta
		if otherOS || otherCPU {
			return true
		}
	}
	return false
}

// sdkNotes returns warnings about the AWS SDK modules in a Go function.
func sdkNotes(f Function) (notes []string) {
	info, err := buildinfo.ReadFile(f.Bootstrap)
	if err != nil {
		return nil // not a Go binary
	}

	if warning := cmp.Or(sdkcheck.IgnoresEndpoint(info), sdkcheck.Outdated(info)); warning != "" {
		notes = append(notes, f.Name()+": warning: "+warning)
	}
	if sdkcheck.HasVersion1(info) {
		notes = append(notes, f.Name()+`: warning: version 1 of the AWS SDK for Go ignores AWS_ENDPOINT_URL, so its clients call AWS, with dummy credentials. To keep them local, add Endpoint: aws.String(os.Getenv("AWS_ENDPOINT_URL")) to their aws.Config.`)
	}
	return notes
}
