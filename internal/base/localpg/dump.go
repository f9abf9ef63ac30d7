package localpg

import (
	"path/filepath"
	"slices"
)

// NamesDump reports whether one of f's files is among the scripts, and is a dump with rows.
func (f Files) NamesDump(scripts []Script) bool {
	named := map[string]bool{}
	for _, path := range f.Watched() {
		named[absolutePath(path)] = true
	}
	return slices.ContainsFunc(scripts, func(s Script) bool { return named[absolutePath(s.path)] && s.HasDumpedRows() })
}

func absolutePath(path string) string {
	absolute, _ := filepath.Abs(path) // Read has reported the error
	return absolute
}
