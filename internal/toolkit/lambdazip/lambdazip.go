// Package lambdazip creates zip files for Lambda. The output is reproducible, so unchanged
// executables do not trigger a deployment.
package lambdazip

import (
	"archive/zip"
	"bytes"
	"os"
	"path/filepath"
	"time"
)

// Pack returns an archive with the executables at its root.
func Pack(executables ...string) ([]byte, error) {
	var packed bytes.Buffer
	w := zip.NewWriter(&packed)
	for _, name := range executables {
		content, err := os.ReadFile(name)
		if err != nil {
			return nil, err
		}
		// Lambda unpacks and runs the binary as different users, so all users need execute
		// permission. A fixed date keeps the archive reproducible; 1980 is the earliest that zip
		// supports.
		header := &zip.FileHeader{Name: filepath.Base(name), Method: zip.Deflate, Modified: time.Date(1980, 1, 1, 0, 0, 0, 0, time.UTC)}
		header.SetMode(0o755)
		file, err := w.CreateHeader(header)
		if err == nil {
			_, err = file.Write(content)
		}
		if err != nil {
			return nil, err
		}
	}
	err := w.Close()
	return packed.Bytes(), err
}
