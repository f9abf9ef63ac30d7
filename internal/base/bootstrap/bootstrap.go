// Package bootstrap detects the CPU architecture of a function's executable.
package bootstrap

import (
	"bytes"
	"debug/elf"
	"errors"
	"fmt"
	"io"
	"os"
)

// Architecture returns the GOARCH of a Linux executable. For an architecture that Lambda does
// not support, it returns the ELF machine name. It returns "" for a script.
func Architecture(path string) (string, error) {
	file, err := os.Open(path)
	if err != nil {
		return "", err
	}
	defer file.Close()
	magic := make([]byte, len(elf.ELFMAG))
	if n, err := io.ReadFull(file, magic); err != nil && n == 0 && !errors.Is(err, io.EOF) {
		return "", err
	}
	if bytes.HasPrefix(magic, []byte("#!")) {
		return "", nil
	}
	if string(magic) != elf.ELFMAG {
		return "", fmt.Errorf("%q is not a Linux executable", path)
	}
	binary, err := elf.NewFile(file)
	if err != nil {
		return "", fmt.Errorf("%q is a damaged executable (%w)", path, err)
	}
	switch binary.Machine {
	case elf.EM_X86_64:
		return "amd64", nil
	case elf.EM_AARCH64:
		return "arm64", nil
	default:
		return binary.Machine.String(), nil
	}
}
