package permission

import (
	"encoding/json"
	"slices"
)

// MaxSize is IAM's limit for a managed policy, in characters without whitespace.
const MaxSize = 6144

// Size returns the length of the policy as compact JSON.
func (p Policy) Size() int {
	raw, _ := json.Marshal(p) //nolint:errchkjson // the policy contains only strings
	return len(raw)
}

// Split divides p into policies of at most MaxSize that together grant the same permissions.
// It never divides a condition; the lock names of a full stack fit in one policy.
func (p Policy) Split() []Policy {
	parts := []Policy{{Version: p.Version}}
	var add func(Statement)
	add = func(s Statement) {
		for i, part := range parts {
			if part.Statement = append(slices.Clip(part.Statement), s); part.Size() <= MaxSize {
				parts[i] = part
				return
			}
		}
		if alone := (Policy{p.Version, []Statement{s}}); alone.Size() <= MaxSize || len(s.Resource) == 1 {
			parts = append(parts, alone)
			return
		}
		for s.Resource = range slices.Chunk(s.Resource, (len(s.Resource)+1)/2) {
			add(s)
		}
	}
	for _, s := range p.Statement {
		add(s)
	}
	return parts
}
