package schema

import (
	"cmp"
	"fmt"
)

// These limits keep a small file from exhausting memory or time. They are far above the limits
// of CloudFormation, whose templates have at most 1 MB.
const (
	maxText      = 1 << 20  // bytes in one string
	maxExpansion = 64 << 20 // bytes that the evaluation of a template reads and produces
	stepSize     = 16       // bytes counted for each expression, condition and list item
	maxNesting   = 256      // levels of lists and objects
)

var (
	errTextLimit      = fmt.Errorf("a string expands to more than the limit of %d MiB", maxText>>20)
	errExpansionLimit = fmt.Errorf("the template expands to more than the limit of %d MiB", maxExpansion>>20)
	errNestingLimit   = fmt.Errorf("lists and objects are nested deeper than the limit of %d levels", maxNesting)
)

// budget enforces the limits across all evaluations of a template. After a limit is exceeded,
// its methods return false.
type budget struct {
	spent int
	err   error // the first limit that was exceeded
}

// spend counts bytes toward maxExpansion, and reports whether evaluation may continue.
func (b *budget) spend(bytes int) bool {
	b.spent += bytes
	if b.spent > maxExpansion {
		b.err = cmp.Or(b.err, errExpansionLimit)
	}
	return b.err == nil
}

// allowsText reports whether a string of this length may be built.
func (b *budget) allowsText(length int) bool {
	if length > maxText {
		b.err = cmp.Or(b.err, errTextLimit)
	}
	return b.err == nil
}

// nesting returns the depth of the lists and objects in valid JSON.
func nesting(text []byte) (deepest int) {
	depth, quoted := 0, false
	for i := 0; i < len(text); i++ {
		switch c := text[i]; {
		case c == '\\':
			i++
		case c == '"':
			quoted = !quoted
		case quoted:
		case c == '[', c == '{':
			depth++
			deepest = max(deepest, depth)
		case c == ']', c == '}':
			depth--
		}
	}
	return deepest
}
