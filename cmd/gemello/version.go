package main

import (
	"fmt"
	"runtime"
	"runtime/debug"

	"github.com/spf13/cobra"
)

func newVersionCmd(a *app) *cobra.Command {
	return &cobra.Command{
		Use:     "version",
		Short:   "Print the version of gemello",
		Args:    cobra.NoArgs,
		Example: "gemello version",
		RunE: func(*cobra.Command, []string) error {
			_, err := fmt.Fprintf(a.stdout, "gemello %s %s %s/%s\n", a.versionText(), runtime.Version(), runtime.GOOS, runtime.GOARCH)
			return err
		},
	}
}

// versionText is the linked version, else the module's (go install), else the commit
// that the binary was built from, else "dev".
func (a *app) versionText() string {
	if a.version != "" {
		return a.version
	}
	info, ok := debug.ReadBuildInfo()
	if !ok {
		return "dev"
	}
	return builtVersion(info)
}

func builtVersion(info *debug.BuildInfo) string {
	text := "dev"
	if v := info.Main.Version; v != "" && v != "(devel)" {
		return v
	}
	var dirty bool
	for _, s := range info.Settings {
		switch {
		case s.Key == "vcs.revision" && len(s.Value) >= 12:
			text = "dev-" + s.Value[:12]
		case s.Key == "vcs.modified":
			dirty = s.Value == "true"
		}
	}
	if dirty {
		text += "+changes"
	}
	return text
}
