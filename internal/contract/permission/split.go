package permission

import (
	"encoding/json"
	"slices"
	"sort"
)

// MaxSize is IAM's limit for a managed policy, in characters without whitespace.
const MaxSize = 6144

// Size returns the length of the policy as compact JSON.
func (p Policy) Size() int {
	raw, _ := json.Marshal(p) // the policy contains only strings
	return len(raw)
}

// Split divides p into policies of at most MaxSize that together grant the same permissions.
// It splits only resource lists. Conditions need no splitting, because the lock names of the
// largest possible stack fit in one policy.
func (p Policy) Split() []Policy {
	parts := []Policy{{Version: p.Version}}
	for _, s := range p.Statement {
		for rest := s.Resource; len(rest) > 0; {
			last := &parts[len(parts)-1]
			with := func(n int) Policy {
				s.Resource = rest[:n]
				return Policy{p.Version, append(slices.Clip(last.Statement), s)}
			}
			n := sort.Search(len(rest), func(i int) bool { return with(i+1).Size() > MaxSize })
			if n == 0 && len(last.Statement) > 0 {
				parts = append(parts, Policy{Version: p.Version})
				continue
			}
			n = max(n, 1)
			*last = with(n)
			rest = rest[n:]
		}
	}
	return parts
}
