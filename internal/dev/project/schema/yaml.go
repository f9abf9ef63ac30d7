package schema

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"regexp"
	"strings"

	"go.yaml.in/yaml/v3"

	"github.com/solotick/solotick/internal/toolkit/textfile"
)

// isJSON reports whether a text is to be read as JSON. Whoever writes a template by hand
// writes YAML, which begins with a name or a comment, but not with one of JavaScript's.
func isJSON(text []byte) bool {
	text = bytes.TrimSpace(text)
	return len(text) == 0 || strings.ContainsRune("{[/", rune(text[0]))
}

// fromYAML returns a template in YAML as JSON.
func fromYAML(text []byte) ([]byte, error) {
	var document yaml.Node
	var value any
	err := yaml.Unmarshal(text, &document)
	if err == nil {
		plain(&document)
		err = document.Decode(&value)
	}
	if err != nil {
		return nil, fmt.Errorf("%w; %s", textfile.YAMLFault(string(text), err), expected)
	}
	converted, err := json.Marshal(value)
	if err != nil {
		return nil, errors.New("it has a name that is no text, or a number that is none; " + expected)
	}
	return converted, nil
}

// lossyNumber matches numbers that decoding would change, such as 010 and 3.10.
var lossyNumber = regexp.MustCompile(`^-?(0\d+|\d+\.\d*0|[\d.]{17,})$`)

// plain writes a node as CloudFormation understands it in JSON: with the long form of a
// function, such as {"Ref": "Stock"} for !Ref Stock, and with names and dates as text.
func plain(n *yaml.Node) {
	for i, child := range n.Content {
		plain(child)
		if isName := n.Kind == yaml.MappingNode && i%2 == 0; isName && child.Kind == yaml.ScalarNode && child.Tag != "!!merge" {
			child.Tag = "!!str"
		}
	}
	if n.Tag == "!!timestamp" || (n.Tag == "!!int" || n.Tag == "!!float") && lossyNumber.MatchString(n.Value) {
		n.Tag = "!!str"
	}
	if strings.HasPrefix(n.Tag, "!") && !strings.HasPrefix(n.Tag, "!!") {
		lengthen(n)
	}
}

// lengthen makes an object with the function's whole name of a short form.
func lengthen(n *yaml.Node) {
	name := strings.TrimPrefix(n.Tag, "!")
	if name != "Ref" && name != "Condition" {
		name = "Fn::" + name
	}
	argument := &yaml.Node{Kind: n.Kind, Value: n.Value, Content: n.Content}
	if argument.Kind == yaml.ScalarNode {
		argument = text(n.Value)
		if id, attribute, is := strings.Cut(n.Value, "."); is && name == "Fn::GetAtt" {
			argument = &yaml.Node{Kind: yaml.SequenceNode, Content: []*yaml.Node{text(id), text(attribute)}}
		}
	}
	n.Kind, n.Tag, n.Style, n.Value, n.Content = yaml.MappingNode, "!!map", 0, "", []*yaml.Node{text(name), argument}
}

func text(value string) *yaml.Node {
	return &yaml.Node{Kind: yaml.ScalarNode, Tag: "!!str", Value: value}
}
