// Package suggest finds the existing names that a mistyped job name may mean.
package suggest

import (
	"slices"
	"strings"
)

const (
	maxSimilar = 3 // suggestions per name
	maxTypos   = 3 // maximum edit distance
)

// Closest returns the closest names, best match first. It ignores case and allows one typo
// per four letters.
func Closest(name string, names []string) []string {
	var found [maxTypos + 1][]string // indexed by edit distance
	input := []rune(strings.ToLower(name))
	for _, other := range slices.Sorted(slices.Values(names)) {
		candidate := []rune(strings.ToLower(other))
		limit := min((max(len(input), len(candidate))+1)/4, maxTypos)
		if n := distance(input, candidate, limit); n <= limit && other != name {
			found[n] = append(found[n], other)
		}
	}
	similar := append([]string{}, slices.Concat(found[:]...)...)
	return similar[:min(len(similar), maxSimilar)]
}

// distance returns the optimal string alignment distance: the number of substitutions,
// insertions, deletions and adjacent swaps. Results above the limit are not exact.
func distance(a, b []rune, limit int) int {
	d := make([][]int, len(a)+1) // d[i][j] is the distance between a[:i] and b[:j].
	for i := range d {
		d[i] = make([]int, len(b)+1)
		for j := range d[i] {
			switch {
			case i == 0 || j == 0:
				d[i][j] = i + j
			case a[i-1] == b[j-1]:
				d[i][j] = d[i-1][j-1]
			default:
				d[i][j] = 1 + min(d[i-1][j-1], d[i-1][j], d[i][j-1])
				if i > 1 && j > 1 && a[i-1] == b[j-2] && a[i-2] == b[j-1] {
					d[i][j] = min(d[i][j], d[i-2][j-2]+1)
				}
			}
		}
		if i > 0 && min(slices.Min(d[i-1]), slices.Min(d[i])) > limit {
			return limit + 1
		}
	}
	return d[len(a)][len(b)]
}
