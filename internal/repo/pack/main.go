// Command pack creates a zip file for Lambda: `pack FILE.zip BINARY...`. The output is
// reproducible, so unchanged binaries do not trigger a deployment.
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
		return errors.New("usage: pack FILE.zip BINARY [BINARY ...]")
	}
	var packed bytes.Buffer
	w := zip.NewWriter(&packed)
	for _, program := range args[1:] {
		content, err := os.ReadFile(program)
		if err != nil {
			return err
		}
		// Lambda unpacks and runs the binary as different users, so all users need execute
		// permission. 1980 is the earliest date that zip supports.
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
