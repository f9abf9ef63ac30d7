// Package readme holds no code: its tests compile the programs in the README and the pages
// under docs/, and look for the tests, variables and pages that are named.
package readme
