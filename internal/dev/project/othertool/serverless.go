package othertool

import (
	"cmp"
	"encoding/json"
	"maps"
	"slices"
	"strings"

	"go.yaml.in/yaml/v3"

	"github.com/solotick/solotick/internal/toolkit/textfile"
)

type serverlessFunction struct {
	Runtime, Handler, Timeout, Module string
	Events                            []map[string]yaml.Node
}

// Serverless returns the scheduled functions in serverless.yml or serverless.json.
func Serverless(text string) (all []Function) {
	var service struct {
		Provider  serverlessFunction
		Functions map[string]serverlessFunction
	}
	var document yaml.Node
	if yaml.Unmarshal([]byte(text), &document) != nil || textfile.CheckYAMLAliases(&document) != nil {
		return nil
	}
	_ = document.Decode(&service) // after a type error, the other values are still set

	for _, name := range slices.Sorted(maps.Keys(service.Functions)) {
		own := service.Functions[name]
		for _, event := range own.Events {
			source, scheduled := event["schedule"]
			if !scheduled {
				source = event["eventBridge"]
			}
			var fields map[string]yaml.Node
			_ = source.Decode(&fields) // the short form, such as "schedule: rate(1 hour)", has no fields
			if !scheduled && fields["schedule"].Kind == 0 {
				continue
			}

			f := Function{
				Name: name, Handler: literal(own.Handler), Dir: literal(own.Module),
				Runtime: literal(cmp.Or(own.Runtime, service.Provider.Runtime, "nodejs")),
				Timeout: seconds(cmp.Or(own.Timeout, service.Provider.Timeout)),
				// If the whole event is a ${...} variable, its value may include an input.
				UnknownInput: strings.HasPrefix(source.Value, "${") || fields["inputPath"].Kind != 0 || fields["inputTransformer"].Kind != 0,
			}
			if input, ok := fields["input"]; ok {
				f.setInput(inputJSON(&input))
			}
			all = append(all, f)
		}
	}

	return all
}

// inputJSON returns an input as JSON, or "" if the input is not plain data.
func inputJSON(n *yaml.Node) string {
	var value any
	if !isData(n) || n.Decode(&value) != nil {
		return ""
	}
	if text, ok := value.(string); ok {
		return text
	}
	text, err := json.Marshal(value)
	if err != nil {
		return ""
	}
	return string(text)
}

// isData reports whether a node has only JSON's types and no CloudFormation functions.
func isData(n *yaml.Node) bool {
	return slices.Contains([]string{"!!map", "!!seq", "!!str", "!!int", "!!float", "!!bool", "!!null"}, n.Tag) &&
		n.Value != "Ref" && !strings.HasPrefix(n.Value, "Fn::") &&
		!slices.ContainsFunc(n.Content, func(child *yaml.Node) bool { return !isData(child) })
}
