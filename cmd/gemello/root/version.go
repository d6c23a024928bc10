package root

import (
	"fmt"
	"runtime"

	"github.com/spf13/cobra"

	"github.com/gemello/gemello/cmd/gemello/cli"
	"github.com/gemello/gemello/windows/timezone"
)

// versionInfo is what gemello version prints.
type versionInfo struct {
	Version   string `json:"version"`
	Go        string `json:"go"`
	System    string `json:"system"`
	TimeZones string `json:"timeZones"`
}

func newVersionCmd(a *cli.App) *cobra.Command {
	cmd := &cobra.Command{
		Use:     "version",
		Short:   "Print the version of gemello and of its time zone rules",
		Args:    cobra.NoArgs,
		Example: "gemello version",
	}
	asJSON := cmd.Flags().Bool("json", false, "print the output as JSON")

	cmd.RunE = func(*cobra.Command, []string) error {
		v := versionInfo{Version: a.VersionText(), Go: runtime.Version(), System: runtime.GOOS + "/" + runtime.GOARCH, TimeZones: timezone.Version()}
		if *asJSON {
			return (&cli.AdminFlags{App: a}).PrintJSON(v)
		}

		_, err := fmt.Fprintf(a.Stdout, "gemello %s %s %s, time zones %s\n", v.Version, v.Go, v.System, v.TimeZones)
		return err
	}
	return cmd
}
