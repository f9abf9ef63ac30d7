// Package mutants holds no code. Its tests test the simulations of the lock and of whole
// jobs: they plant one bug at a time in lockkit or in singleton, and expect the simulation
// of that package, and nothing else, to fail.
//
//	make mutants                              all of them
//	make mutants ARGS='-run Mutants/.*/wall'  those whose name contains "wall"
//
// A bug is a replacement of text that must occur exactly once, so a mutant whose
// place is gone is an error and not a success. No file is touched: the go command
// reads the changed text through an overlay. A mutant counts as caught when the
// simulation names an invariant that is broken; one that does not compile, or that
// ends in any other way, does not.
package mutants
