package topiccmd

import (
	"fmt"
	"net/http"

	"github.com/spf13/cobra"

	"github.com/gemello/gemello/cmd/gemello/cli"
	"github.com/gemello/gemello/features/delivery/sinkapi"
	"github.com/gemello/gemello/hub/config"
)

func newSinkTestCmd(a *cli.App) *cobra.Command {
	cmd := &cobra.Command{
		Use: "test NAME", Short: "Send a sample alarm to a sink's destination, or check the connection", Args: cobra.ExactArgs(1),
		Long: "Send a sample alarm, which is marked as a test, to an e-mail or webhook sink, and print the destination's answer. " +
			"For other kinds of sink, the command only checks the connection, and writes no row.\n\n" +
			"The test does not change the sink's position, and also works while the sink is paused.",
		Example: "gemello sink test pager",
	}
	f := cli.AddAdminFlags(a, cmd)
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		path, err := sinkPath(cmd, args[0])
		if err != nil {
			return err
		}

		var out sinkapi.Tested
		call := cli.Call{Method: http.MethodPost, Path: path + "/test", Into: &out, JSON: &out}
		return f.CallAndPrint(call, func() error {
			result := fmt.Sprintf("checked %s: the destination (%s) works; this kind of sink gets no sample", args[0], out.Destination)
			if out.Sent {
				result = fmt.Sprintf("sent a test alarm to %s: %s", out.Destination, out.Answer)
			}
			_, err := fmt.Fprintln(a.Stdout, config.OneLine(result))
			printSinkNotes(a, out.Notes)
			return err
		})
	}
	return cmd
}
