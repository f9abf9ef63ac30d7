package othertool

import (
	"cmp"
	"path"
	"regexp"
	"slices"
	"strconv"
	"strings"
)

const quoted = `"(?:[^"\\\n]|\\.)*"`

var (
	comment    = regexp.MustCompile(quoted + `|(?:#|//).*|(?s:/\*.*?\*/)`)
	blockStart = regexp.MustCompile(`(?m)^(\w+)(?: +"([\w-]+)")??(?: +"([\w-]+)")? *\{`)
	anyInput   = regexp.MustCompile(`\binput(_path|_transformer)?\s*[={]|"input_transformer"`)
	// longInput matches a heredoc or a call of jsonencode.
	longInput = regexp.MustCompile(`(?ms)^\s*input\s*=\s*(?:<<-?\w+\n(.*?)^\s*[A-Z_]+|jsonencode\((.*?)\)) *$`)
	hclToken  = regexp.MustCompile(quoted + `|[\w.+-]+|\S`)
)

// block is a top-level block, such as resource "kind" "name".
type block struct{ kind, name, body string }

// Terraform returns the scheduled functions in the concatenated .tf files of a module. If it
// cannot link any schedule to a function, it returns all functions with unknown inputs.
func Terraform(text string) []Function {
	var all, scheduled []Function
	blocks := splitBlocks(text)
	for _, b := range blocks {
		if b.kind != "aws_lambda_function" && (b.kind != "module" || b.attribute("handler") == "") {
			continue
		}
		f := Function{Name: b.name, Runtime: b.attribute("runtime"), Handler: b.attribute("handler"), Timeout: seconds(b.attribute("timeout")), Dir: b.codeDir(blocks)}
		for _, target := range blocks {
			if target.refersTo(b) && target.isScheduled(blocks) {
				f := f
				if anyInput.MatchString(target.body) {
					f.setInput(target.input())
				}
				scheduled = append(scheduled, f)
			}
		}
		f.UnknownInput = true
		all = append(all, f)
	}
	if scheduled == nil {
		return all
	}
	return scheduled
}

// splitBlocks splits Terraform source into top-level blocks. It assumes that nested blocks are
// indented and top-level blocks are not.
func splitBlocks(text string) (blocks []block) {
	text = comment.ReplaceAllStringFunc(text, func(match string) string {
		if match[0] == '"' {
			return match
		}
		return ""
	})
	bodies := blockStart.Split(text, -1)
	for i, header := range blockStart.FindAllStringSubmatch(text, -1) {
		blocks = append(blocks, block{kind: cmp.Or(header[2], header[1]), name: header[3], body: bodies[i+1]})
	}
	return blocks
}

// attribute returns the value of a literal string or integer attribute, or "" if the attribute
// is missing or is not a literal.
func (b block) attribute(name string) string {
	match := regexp.MustCompile(`(?m)^\s*` + name + `\s*=\s*(?:(\d+)|(` + quoted + `))\s*$`).FindStringSubmatch(b.body)
	if match == nil {
		return ""
	}
	text, _ := strconv.Unquote(match[2]) // empty for an integer
	return match[1] + literal(strings.TrimPrefix(text, "${path.module}/"))
}

func (b block) refersTo(other block) bool {
	address := other.kind + "." + other.name
	return strings.Contains(b.body, address+".") || strings.Contains(b.body, address+"[")
}

// isScheduled reports whether the block is a schedule or the target of a scheduled rule.
func (b block) isScheduled(blocks []block) bool {
	isSchedule := b.kind == "aws_scheduler_schedule"
	isTarget := b.kind == "aws_cloudwatch_event_target"
	isItsScheduledRule := func(rule block) bool { return b.refersTo(rule) && strings.Contains(rule.body, "schedule_expression") }
	return isSchedule || (isTarget && slices.ContainsFunc(blocks, isItsScheduledRule))
}

func (b block) codeDir(blocks []block) string {
	for _, archive := range blocks {
		if archive.kind == "archive_file" && b.refersTo(archive) {
			return cmp.Or(archive.attribute("source_dir"), path.Dir(archive.attribute("source_file")))
		}
	}
	return b.attribute("source_path")
}

// input returns the payload that a schedule or rule target sets in its input attribute. The
// result is valid JSON only if the attribute is a literal.
func (b block) input() string {
	if match := longInput.FindStringSubmatch(b.body); match != nil {
		return match[1] + hclToJSON(match[2])
	}
	return b.attribute("input")
}

// hclToJSON quotes the keys of an HCL value and adds the optional commas.
func hclToJSON(value string) string {
	tokens := hclToken.FindAllString(value, -1)
	out := slices.Clone(tokens)
	for i := 2; i < len(tokens); i++ {
		switch token, previous := tokens[i], tokens[i-1]; {
		case token == "=" || token == ":":
			out[i] = ":"
			if previous[0] != '"' {
				out[i-1] = strconv.Quote(previous)
			}
			if tokens[i-2] != "{" && tokens[i-2] != "," {
				out[i-2] += ","
			}
		case previous == "," && (token == "}" || token == "]"):
			out[i-1] = ""
		}
	}
	return strings.Join(out, " ")
}
