package main

import (
	"archive/zip"
	"go/build"
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"strings"
)

var initials = regexp.MustCompile(`(^|[/_])[a-z]`)

// writeZones stores each of Go's time zones in dir, named in lower, upper and title case.
func writeZones(dir string) error {
	zones, err := zip.OpenReader(filepath.Join(build.Default.GOROOT, "lib/time/zoneinfo.zip"))
	if err != nil {
		return err
	}
	defer zones.Close()

	for _, zone := range zones.File {
		data, err := fs.ReadFile(zones, zone.Name)
		if err != nil {
			return err
		}

		lower := strings.ToLower(zone.Name)
		for _, name := range []string{lower, strings.ToUpper(lower), initials.ReplaceAllStringFunc(lower, strings.ToUpper)} {
			path := filepath.Join(dir, name)
			if err := os.MkdirAll(filepath.Dir(path), 0o755); err != nil {
				return err
			}
			if err := os.WriteFile(path, data, 0o644); err != nil {
				return err
			}
		}
	}
	return nil
}
