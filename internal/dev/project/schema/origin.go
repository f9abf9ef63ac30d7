package schema

import (
	"maps"
	"regexp"
	"slices"
	"strings"
)

// parameter is an entry in a template's Parameters section.
type parameter struct{ Type, Default any }

// isLookedUp reports whether CloudFormation reads the parameter's value from Parameter Store.
// The Default of such a parameter is the name to look up, not the value.
func (p parameter) isLookedUp() bool {
	return strings.HasPrefix(literal[string](p.Type), "AWS::SSM::Parameter::Value<")
}

// dynamic matches a CloudFormation dynamic reference.
var dynamic = regexp.MustCompile(`\{\{resolve:(ssm|ssm-secure|secretsmanager):((?:\$\{[^}]*\}|[^}])*)`)

// dynamicSource describes the first dynamic reference in a string, or returns "".
func dynamicSource(text string) string {
	if found := dynamic.FindStringSubmatch(text); found != nil {
		return services[found[1]] + " " + found[2]
	}
	return ""
}

// source describes the first external reference in value, such as an SSM parameter, a secret
// or another stack's export. It returns "" if value has no such reference.
func (t template) source(value any) string {
	switch value := value.(type) {
	case string:
		return t.sourceOfText(value)
	case []any:
		for _, part := range value {
			if from := t.source(part); from != "" {
				return from
			}
		}
	case map[string]any:
		return t.sourceOfExpression(value)
	}
	return ""
}

func (t template) sourceOfExpression(fields map[string]any) string {
	if from, is := fields["Fn::ImportValue"]; is {
		return strings.TrimSpace("another stack " + literal[string](from))
	}
	if id := literal[string](fields["Ref"]); id != "" {
		return t.sourceOfParameter(id)
	}
	if at := literal[[]any](fields["Fn::GetAtt"]); len(at) == 2 && t.Resources[literal[string](at[0])].Type == "Custom::CrossRegionExportReader" {
		return "another stack " + literal[string](at[1])
	}
	if joined := literal[[]any](fields["Fn::Join"]); len(joined) == 2 { // a {{resolve:...}} reference can span several joined strings
		var text strings.Builder
		for _, part := range literal[[]any](joined[1]) {
			if _, is := part.(string); !is {
				part = "…"
			}
			text.WriteString(literal[string](part))
		}
		if from := t.sourceOfText(text.String()); from != "" {
			return from
		}
	}
	for _, name := range slices.Sorted(maps.Keys(fields)) {
		if from := t.source(fields[name]); from != "" {
			return from
		}
	}
	return ""
}

func (t template) sourceOfText(text string) string {
	if source := dynamicSource(text); source != "" {
		return source
	}
	for _, id := range slices.Sorted(maps.Keys(t.Parameters)) { // Fn::Sub placeholders
		if strings.Contains(text, "${"+id+"}") {
			if from := t.sourceOfParameter(id); from != "" {
				return from
			}
		}
	}
	return ""
}

var services = map[string]string{"ssm": "Parameter Store", "ssm-secure": "Parameter Store", "secretsmanager": "Secrets Manager"}

func (t template) sourceOfParameter(id string) string {
	p := t.Parameters[id]
	if !p.isLookedUp() {
		return ""
	}
	return strings.TrimSpace("Parameter Store " + literal[string](p.Default))
}
