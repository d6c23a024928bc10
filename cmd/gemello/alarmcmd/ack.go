package alarmcmd

import (
	"context"
	"fmt"
	"io"
	"net/http"
	"net/url"

	"github.com/spf13/cobra"

	"github.com/gemello/gemello/api/client"
	"github.com/gemello/gemello/cmd/gemello/cli"
	"github.com/gemello/gemello/device/alarm"
	"github.com/gemello/gemello/features/alarms/alarmapi"
	"github.com/gemello/gemello/hub/config"
	"github.com/gemello/gemello/internal/plural"
	"github.com/gemello/gemello/internal/printable"
)

// muteFlag is the flag --mute.
type muteFlag struct {
	cmd  *cobra.Command
	text string
}

func addMuteFlag(cmd *cobra.Command, usage string) *muteFlag {
	m := &muteFlag{cmd: cmd}
	cmd.Flags().StringVar(&m.text, "mute", "", usage)
	return m
}

func (m *muteFlag) given() bool { return m.cmd.Flags().Changed("mute") }

func (m *muteFlag) check() error {
	if _, err := alarmapi.ParseMute(m.text); m.given() && err != nil {
		return config.Usagef("%s: --mute: %v", cli.CommandName(m.cmd), err)
	}
	return nil
}

// alarmTarget returns the rule and the optional key that args name. It refuses an empty key, which
// is usually an unset shell variable and would stand for the whole rule.
func alarmTarget(cmd *cobra.Command, args []string) (rule, key string, err error) {
	if len(args) > 1 {
		if key = args[1]; key == "" {
			return "", "", config.Usagef("%s: KEY is empty; run gemello alarm list to see the keys", cli.CommandName(cmd))
		}
	}
	_, err = alarmRulePath(cmd, args[0])
	return args[0], key, err
}

func newAlarmAckCmd(a *cli.App) *cobra.Command {
	cmd := &cobra.Command{
		Use: "ack RULE [KEY]", Aliases: []string{"acknowledge"}, Short: "Acknowledge an alarm, or all alarms of a rule", Args: cobra.RangeArgs(1, 2),
		Long: "Acknowledge an active alarm, which tells others that somebody is taking care of it. KEY is the device ID, or the value of the rule's --key. " +
			"The alarm stays active until it is cleared.\n\n" +
			"With --mute, the command first mutes the alarm, or the whole rule if there is no KEY.",
		Example: "gemello alarm ack too-hot sensor-1 --note \"technician on the way\"\n" +
			"gemello alarm ack too-hot sensor-1 --mute 2h\n" +
			"gemello alarm ack silent --all",
	}
	f := cli.AddAdminFlags(a, cmd)
	var in alarmapi.Acknowledgement
	cmd.Flags().StringVar(&in.Note, "note", "", "note for the other people who see the alarm")
	cmd.Flags().BoolVar(&in.All, "all", false, "acknowledge all active alarms of the rule")
	mute := addMuteFlag(cmd, "also mute the alarm, or the rule if there is no KEY, for this long, such as 2h")
	cmd.RunE = func(cmd *cobra.Command, args []string) (err error) {
		if in.Rule, in.Key, err = alarmTarget(cmd, args); err != nil {
			return err
		}
		if err := mute.check(); err != nil {
			return err
		}
		switch {
		case in.Key != "" && in.All:
			return config.Usagef("alarm ack: give either a KEY or --all, not both")
		case len(in.Note) > alarm.MaxNoteBytes:
			return config.Usagef("alarm ack: --note has %d bytes, and the limit is %d", len(in.Note), alarm.MaxNoteBytes)
		case in.Key != "" || in.All:
			return f.WithClient(cmd, func(ctx context.Context, c *cli.AdminClient) error { return acknowledge(ctx, f, c, &in, mute) })
		case !mute.given():
			return config.Usagef("alarm ack: give the KEY of an alarm, which gemello alarm list shows, or --all for all alarms of the rule")
		case in.Note != "":
			fmt.Fprintln(a.Stderr, "note: --note is not stored, because the command acknowledges no alarm; add a KEY or --all")
		}
		return muteAlarm(f, in.Rule, "", mute.text)
	}
	return cmd
}

// acknowledge mutes, if the user asked for that, and then acknowledges.
func acknowledge(ctx context.Context, f *cli.AdminFlags, c *cli.AdminClient, in *alarmapi.Acknowledgement, mute *muteFlag) error {
	var muted alarmapi.Muted
	if mute.given() {
		if err := c.Call(ctx, http.MethodPost, "/alarms/mute", nil, nil, alarmapi.Mute{Rule: in.Rule, Key: in.Key, For: mute.text}, &muted); err != nil {
			return err
		}
	}
	result, text, err := sendAcknowledgement(ctx, c, in)
	if mute.given() && client.StatusOf(err) == http.StatusNotFound { // the mute also covers the next alarm of this key
		fmt.Fprintf(f.App.Stderr, "note: nothing was acknowledged: %s\n", config.OneLine(err.Error()))
		result, text, err = muted, "", nil
	}
	if err != nil {
		return err
	}
	if f.JSON {
		return f.PrintJSON(result)
	}
	if mute.given() {
		text += describeMute(in.Rule, in.Key, muted)
	}
	_, err = io.WriteString(f.App.Stdout, text)
	return err
}

// sendAcknowledgement returns the node's response, and a line that describes it.
func sendAcknowledgement(ctx context.Context, c *cli.AdminClient, in *alarmapi.Acknowledgement) (response any, text string, err error) {
	if in.All {
		var out alarmapi.Acknowledged
		err = c.Call(ctx, http.MethodPost, "/alarms/acknowledge", nil, nil, in, &out)
		return out, fmt.Sprintf("acknowledged %s of %s\n", plural.Count(out.Count, "alarm"), in.Rule), err
	}
	var out alarm.Alarm
	err = c.Call(ctx, http.MethodPost, "/alarms/acknowledge", nil, nil, in, &out)
	text = "acknowledged " + alarmName(in.Rule, in.Key)
	if in.Note != "" && out.Note != in.Note {
		text = fmt.Sprintf("%s was already acknowledged by %s at %s, so the note was not stored", alarmName(in.Rule, in.Key), printable.Text(out.AcknowledgedBy), alarmTime(out.AcknowledgedAt))
	}
	return out, text + "\n", err
}

func newAlarmMuteCmd(a *cli.App) *cobra.Command {
	cmd := &cobra.Command{
		Use: "mute RULE [KEY] [DURATION]", Short: "Stop the notifications of a rule or of one alarm for a while", Args: cobra.RangeArgs(1, 3),
		Long: "Mute a rule, or only its alarm with KEY, for example during maintenance. The alarm need not be active. " +
			"Muted alarms are still raised, listed and cleared, but alarm sinks deliver only the end of an alarm that they have reported. " +
			"When the mute ends, the sinks report the alarms that they have missed and that are still active.\n\n" +
			"Give the duration with --for, or as the last argument.",
		Example: "gemello alarm mute too-hot --for 2h\n" +
			"gemello alarm mute too-hot sensor-1 --for 30m",
	}
	f := cli.AddAdminFlags(a, cmd)
	mute := addMuteFlag(cmd, "same as --for")
	cmd.Flags().StringVar(&mute.text, "for", "", "how long the mute lasts, such as 2h or 7d")
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		flagged := mute.given() || cmd.Flags().Changed("for")
		if !flagged && len(args) > 1 {
			mute.text, args = args[len(args)-1], args[:len(args)-1]
		}
		_, err := alarmapi.ParseMute(mute.text)
		switch {
		case len(args) > 2 || mute.given() && cmd.Flags().Changed("for"):
			return config.Usagef("alarm mute: the duration is given twice; use only --for")
		case err != nil && !flagged:
			return config.Usagef("alarm mute: say how long the mute lasts, for example with --for 2h")
		case err != nil:
			return config.Usagef("alarm mute: --for: %v", err)
		}
		rule, key, err := alarmTarget(cmd, args)
		if err != nil {
			return err
		}
		if err := muteAlarm(f, rule, key, mute.text); err != nil || key == "" {
			return err
		}
		noteUnknownKey(f, rule, key)
		return nil
	}
	return cmd
}

// noteUnknownKey tells the user if a rule has had no alarm with the key lately. Any key can be muted, so
// a mistyped key would otherwise go unnoticed until somebody is notified.
func noteUnknownKey(f *cli.AdminFlags, rule, key string) {
	var page alarmapi.Page
	err := f.WithClient(f.Cmd, func(ctx context.Context, c *cli.AdminClient) error {
		return c.Call(ctx, http.MethodGet, "/alarms", url.Values{"rule": {rule}, "exactKey": {key}, "all": {"true"}}, nil, nil, &page)
	})
	if err == nil && page.Total == 0 {
		fmt.Fprintf(f.App.Stderr, "note: %s has no active or recent alarm for %q; the mute applies only to exactly this key\n", rule, key)
	}
}

func newAlarmUnmuteCmd(a *cli.App) *cobra.Command {
	cmd := &cobra.Command{
		Use: "unmute RULE [KEY]", Short: "End the mute of a rule or of one alarm", Args: cobra.RangeArgs(1, 2),
		Long: "End the mute of a rule, or of its alarm with KEY. The two are independent: an alarm is muted while either lasts. " +
			"Alarm sinks then report the alarms that they have missed and that are still active.",
		Example: "gemello alarm unmute too-hot\ngemello alarm unmute too-hot sensor-1",
	}
	f := cli.AddAdminFlags(a, cmd)
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		rule, key, err := alarmTarget(cmd, args)
		if err != nil {
			return err
		}
		return muteAlarm(f, rule, key, "0s")
	}
	return cmd
}

// muteAlarm mutes an alarm, or the rule if key is empty, and prints the result.
func muteAlarm(f *cli.AdminFlags, rule, key, duration string) error {
	var m alarmapi.Muted
	call := cli.Call{
		Method: http.MethodPost,
		Path:   "/alarms/mute",
		Body:   alarmapi.Mute{Rule: rule, Key: key, For: duration},
		Into:   &m,
	}
	return f.CallAndPrint(call, func() error {
		_, err := io.WriteString(f.App.Stdout, describeMute(rule, key, m))
		return err
	})
}
