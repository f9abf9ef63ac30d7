package cli

import (
	"fmt"
	"runtime/debug"

	"github.com/spf13/cobra"

	"github.com/solotick/solotick/internal/base/version"
)

func newVersion(c Console) *cobra.Command {
	return &cobra.Command{
		Use:   "version",
		Short: "print the version",
		Args:  noArgs,
		Run: func(*cobra.Command, []string) {
			fmt.Fprintln(c.Out, "solotick", versionOf(debug.ReadBuildInfo()))
		},
	}
}

// versionOf returns the module version, or "devel" for a local build.
func versionOf(info *debug.BuildInfo, known bool) string {
	if release := version.Release(); release != "" {
		return release
	}
	if !known || info.Main.Version == "" || info.Main.Version == "(devel)" {
		return "devel"
	}
	return info.Main.Version
}
