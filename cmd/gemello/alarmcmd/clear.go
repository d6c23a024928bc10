package alarmcmd

import (
	"fmt"
	"net/http"

	"github.com/spf13/cobra"

	"github.com/gemello/gemello/cmd/gemello/cli"
	"github.com/gemello/gemello/device/alarm"
	"github.com/gemello/gemello/features/alarms/alarmapi"
	"github.com/gemello/gemello/hub/config"
)

func newAlarmClearCmd(a *cli.App) *cobra.Command {
	cmd := &cobra.Command{
		Use: "clear RULE KEY", Short: "Clear an alarm by hand", Args: cobra.ExactArgs(2),
		Long: "Clear an active alarm, for example of a device that reports only events. KEY is the device ID, or the value of the rule's --key.\n\n" +
			"A later message or twin change that meets the rule's condition raises the alarm again. " +
			"An alarm about silence is raised again only after the device has sent a message and fallen silent once more.",
		Example: "gemello alarm clear animal camera-1 --note \"it was a cat\"",
	}
	f := cli.AddAdminFlags(a, cmd)
	var in alarmapi.Clearing
	cmd.Flags().StringVar(&in.Note, "note", "", "note for the other people who see the alarm")
	cmd.RunE = func(cmd *cobra.Command, args []string) (err error) {
		if in.Rule, in.Key, err = alarmTarget(cmd, args); err != nil {
			return err
		}
		if len(in.Note) > alarm.MaxNoteBytes {
			return config.Usagef("alarm clear: --note has %d bytes, and the limit is %d", len(in.Note), alarm.MaxNoteBytes)
		}

		call := cli.Call{Method: http.MethodPost, Path: "/alarms/clear", Body: &in, Into: new(alarm.Alarm)}
		return f.CallAndPrint(call, func() error {
			_, err := fmt.Fprintln(a.Stdout, "cleared", alarmName(in.Rule, in.Key))
			return err
		})
	}
	return cmd
}
