// Command pack puts programs into a zip file for Lambda: `pack FILE.zip PROGRAM...`. The same
// programs give the same bytes, so that a tool which goes by them deploys nothing new.
package main

import (
	"archive/zip"
	"bytes"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"time"
)

func main() {
	if err := run(os.Args[1:]); err != nil {
		fmt.Fprintln(os.Stderr, "pack:", err)
		os.Exit(1)
	}
}

func run(args []string) error {
	if len(args) < 2 {
		return errors.New("expected the zip file to write and the programs for it")
	}
	var packed bytes.Buffer
	w := zip.NewWriter(&packed)
	for _, program := range args[1:] {
		content, err := os.ReadFile(program)
		if err != nil {
			return err
		}
		// Lambda runs a program as another user than the one that unpacks it. A zip knows no
		// time before this one.
		header := &zip.FileHeader{Name: filepath.Base(program), Method: zip.Deflate, Modified: time.Date(1980, 1, 1, 0, 0, 0, 0, time.UTC)}
		header.SetMode(fs.FileMode(0o755))
		file, err := w.CreateHeader(header)
		if err == nil {
			_, err = file.Write(content)
		}
		if err != nil {
			return err
		}
	}
	if err := w.Close(); err != nil {
		return err
	}
	return os.WriteFile(args[0], packed.Bytes(), 0o644) //nolint:gosec // there is nothing secret in it
}
