package textfile

import (
	"fmt"

	"go.yaml.in/yaml/v3"
)

// maxAliased limits the bytes that aliases add to a document.
const maxAliased = 16 << 20

// CheckYAMLAliases returns an error if a document's aliases expand to more than 16 MiB. Call it
// before decoding the document, because package yaml limits the number of values but not their
// size.
func CheckYAMLAliases(document *yaml.Node) error {
	const nodeSize = 8
	sizes := map[*yaml.Node]int{} // expanded size of each anchor
	total, aliased := 0, 0
	var visit func(*yaml.Node) error
	visit = func(n *yaml.Node) error {
		before := total
		total += nodeSize + len(n.Tag) + len(n.Value) + sizes[n.Alias]
		aliased += sizes[n.Alias]
		if aliased > maxAliased {
			return fmt.Errorf("line %d: aliases such as *%s expand to more than the limit of %d MiB", n.Line, n.Value, maxAliased>>20)
		}
		for _, child := range n.Content {
			if err := visit(child); err != nil {
				return err
			}
		}
		if n.Anchor != "" {
			sizes[n] = total - before
		}
		return nil
	}
	return visit(document)
}
