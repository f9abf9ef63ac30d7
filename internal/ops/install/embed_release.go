//go:build release

package install

import "embed"

//go:embed all:release
var prebuilt embed.FS
