// Package install deploys and removes the installation, which serves the existing functions
// that use the solotick layer.
//
// The package keeps no local state, so every operation can be repeated after an interruption.
// It never deletes the lock table. It gives functions access to each other's locks only on
// request.
//
// docs/permissions.md lists the permissions that it needs and grants.
package install
