//go:build !release

package install

import "embed"

// prebuilt is empty, so a CLI built from source never deploys code left by a release build.
var prebuilt embed.FS
