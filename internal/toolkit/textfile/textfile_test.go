package textfile

import (
	"encoding/binary"
	"os"
	"path/filepath"
	"testing"
	"unicode/utf16"
)

// Windows PowerShell writes UTF-16 when output is redirected.
func TestReadDetectsEncoding(t *testing.T) {
	little, big := []byte{0xFF, 0xFE}, []byte{0xFE, 0xFF}
	for _, unit := range utf16.Encode([]rune("{\r\n}ä")) {
		little, big = binary.LittleEndian.AppendUint16(little, unit), binary.BigEndian.AppendUint16(big, unit)
	}
	path := filepath.Join(t.TempDir(), "stock.json")
	for _, raw := range [][]byte{little, big, little[2:], big[2:], []byte("\uFEFF{\r\n}ä"), []byte("{\r}ä"), []byte("{\n}ä")} {
		if err := os.WriteFile(path, raw, 0o600); err != nil {
			t.Fatal(err)
		}
		if text, err := Read(path); err != nil || text != "{\n}ä" {
			t.Errorf("% x is %q, %v", raw, text, err)
		}
	}
}
