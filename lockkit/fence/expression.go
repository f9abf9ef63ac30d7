package fence

import "strings"

// withAssignment adds an assignment to an update expression. It extends an existing SET
// clause, because DynamoDB allows each clause only once.
func withAssignment(update, assignment string) string {
	if end := endOfSet(update); end >= 0 {
		return update[:end] + " " + assignment + "," + update[end:]
	}
	if strings.TrimSpace(update) == "" {
		return "SET " + assignment
	}
	return "SET " + assignment + " " + update
}

// endOfSet returns the offset after the SET keyword, or -1. An attribute cannot be mistaken
// for the keyword: SET is a reserved word, and placeholders start with # or :.
func endOfSet(update string) int {
	for at := 0; at < len(update); {
		if !isWordChar(update[at]) {
			at++
			continue
		}
		end := endOfWord(update, at)
		if strings.EqualFold(update[at:end], "SET") {
			return end
		}
		at = end
	}
	return -1
}

// endOfWord returns the offset after the word that starts at the given offset.
func endOfWord(update string, at int) int {
	end := at
	for end < len(update) && isWordChar(update[end]) {
		end++
		if end < len(update) && startsPlaceholder(update[end-1], update[end]) {
			break // "SET#a" is valid without a space
		}
	}
	return end
}

// assigns reports whether an update expression modifies an attribute or a path inside it. The
// target of an action is the first path after a clause keyword or a top-level comma.
func assigns(update, attribute string, names map[string]string) bool {
	target := false
	depth := 0

	for at := 0; at < len(update); {
		switch c := update[at]; {
		case isWordChar(c):
			end := endOfWord(update, at)
			word := update[at:end]
			at = end
			switch strings.ToUpper(word) {
			case "SET", "REMOVE", "ADD", "DELETE": // reserved words cannot be attribute names
				target = true
				continue
			}

			if target {
				top, _, _ := strings.Cut(word, ".")
				if name, ok := names[top]; ok {
					top = name
				}
				if top == attribute {
					return true
				}
			}
			target = false
			continue
		case c == '(':
			depth++
		case c == ')':
			depth--
		case c == ',' && depth == 0:
			target = true
		}
		at++
	}

	return false
}

// startsPlaceholder reports whether c begins a new word, which is an alias or a value's
// placeholder. An alias after a dot continues the path.
func startsPlaceholder(previous, c byte) bool {
	startsAlias := c == '#' && previous != '.'
	return startsAlias || c == ':'
}

// isWordChar reports whether a character can be part of a keyword, a path, an alias or a
// placeholder.
func isWordChar(c byte) bool {
	punctuation := strings.IndexByte("#:_.-", c) >= 0
	digit := '0' <= c && c <= '9'
	upper := 'A' <= c && c <= 'Z'
	lower := 'a' <= c && c <= 'z'
	return punctuation || digit || upper || lower
}

// inParentheses parenthesizes an expression unless it is already parenthesized. DynamoDB
// rejects redundant parentheses.
func inParentheses(expression string) string {
	e := strings.TrimSpace(expression)
	if strings.HasPrefix(e, "(") {
		depth := 0
		for at, c := range []byte(e) {
			switch c {
			case '(':
				depth++
			case ')':
				depth--
			}
			if depth == 0 {
				if at == len(e)-1 {
					return e
				}
				break
			}
		}
	}
	return "(" + e + ")"
}
