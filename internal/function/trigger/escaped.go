package trigger

import "strings"

const notEscaped = `"<" is not written as an escape, as Terraform's jsonencode does`

// EscapedTickAdvice gives the cause and the remedy for an input that [Source.EscapesTick].
const EscapedTickAdvice = "AWS replaces a placeholder only if " + notEscaped + ": write the input as a string literal"

// EscapesTick reports whether the source's events lack a tick only because the angle brackets of a
// placeholder are written as JSON escapes. AWS looks for placeholders in the input's raw text.
func (s Source) EscapesTick() bool {
	corrected := s
	corrected.Input = strings.NewReplacer(`\u003c`, "<", `\u003C`, "<", `\u003e`, ">", `\u003E`, ">").Replace(s.Input)
	if corrected.Input == s.Input {
		return false
	}

	before, _ := Config{}.Predict(s)
	after, _ := Config{}.Predict(corrected)
	return before.Guarantee != OncePerTick && after.Guarantee == OncePerTick
}
