package root

import (
	"fmt"
	"runtime"

	"github.com/spf13/cobra"

	"github.com/gemello/gemello/cmd/gemello/cli"
)

func newVersionCmd(a *cli.App) *cobra.Command {
	return &cobra.Command{
		Use:     "version",
		Short:   "Print the version of gemello",
		Args:    cobra.NoArgs,
		Example: "gemello version",
		RunE: func(*cobra.Command, []string) error {
			_, err := fmt.Fprintf(a.Stdout, "gemello %s %s %s/%s\n", a.VersionText(), runtime.Version(), runtime.GOOS, runtime.GOARCH)
			return err
		},
	}
}
