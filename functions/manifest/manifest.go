// Package manifest forwards to package lockkit/singleton/manifest.
//
// Deprecated: import github.com/solotick/solotick/lockkit/singleton/manifest, which has
// the same names.
package manifest

import "github.com/solotick/solotick/lockkit/singleton/manifest"

// Root is the Parameter Store path prefix for all stacks.
const Root = manifest.Root

// Manifest is an alias for [manifest.Manifest].
type Manifest = manifest.Manifest

// Table is an alias for [manifest.Table].
type Table = manifest.Table

// Job is an alias for [manifest.Job].
type Job = manifest.Job

// Parameter is an alias for [manifest.Parameter].
type Parameter = manifest.Parameter

// Path returns the Parameter Store path prefix for a stack.
func Path(stack string) string { return manifest.Path(stack) }

// Read builds a manifest from a stack's parameters, which may be in any order.
func Read(all []Parameter) (Manifest, error) { return manifest.Read(all) }
