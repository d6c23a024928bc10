package alarmcmd

import (
	"bytes"
	"cmp"
	"fmt"
	"io"
	"strconv"
	"strings"
	"time"

	"github.com/gemello/gemello/cmd/gemello/cli"
	"github.com/gemello/gemello/device/alarm"
	"github.com/gemello/gemello/features/alarms/alarmapi"
	"github.com/gemello/gemello/features/alarms/rules"
	"github.com/gemello/gemello/hub/config"
	"github.com/gemello/gemello/internal/plural"
	"github.com/gemello/gemello/internal/printable"
)

// alarmTime formats a time for people. It returns "" for the zero time.
func alarmTime(t time.Time) string {
	if t.IsZero() {
		return ""
	}
	return t.UTC().Format(time.RFC3339)
}

// alarmName names an alarm, or the rule if key is empty.
func alarmName(rule, key string) string {
	if key != "" {
		rule += " for " + key
	}
	return printable.Text(rule)
}

func describeMute(rule, key string, m alarmapi.Muted) string {
	if m.Until.IsZero() {
		return "unmuted " + alarmName(rule, key) + "\n"
	}
	return "muted " + alarmName(rule, key) + " until " + alarmTime(m.Until) + "\n"
}

// printAppliedRule prints the result of applying a rule, with a line for each option that has changed.
func printAppliedRule(w io.Writer, out *alarmapi.AppliedRule, dryRun bool) error {
	var b strings.Builder
	fmt.Fprintf(&b, "%s %s", out.Result, out.Rule.Name)
	if dryRun {
		b.WriteString(" (dry run: nothing was stored)")
	}
	b.WriteByte('\n')
	flags := map[string]string{}
	for _, o := range rules.OptionsOf(&out.Rule) {
		flags[o.Name] = o.Flag
	}
	for _, c := range out.Changes {
		from, to := printable.Text(c.From), printable.Text(c.To)
		switch flag := cmp.Or(flags[c.Option], c.Option); {
		case c.From == "":
			fmt.Fprintf(&b, "  %s: %s (was not set)\n", flag, to)
		case c.To == "":
			fmt.Fprintf(&b, "  %s: removed (was %s)\n", flag, from)
		default:
			fmt.Fprintf(&b, "  %s: %s (was %s)\n", flag, to, from)
		}
	}
	if !out.Until.IsZero() {
		b.WriteString(describeMute(out.Rule.Name, "", out.Muted))
	}
	_, err := io.WriteString(w, b.String())
	return err
}

func printAlarmRules(a *cli.App, list []alarmapi.RuleStatus) error {
	if len(list) == 0 {
		cli.PrintWrapped(a.Stderr, "there are no alarm rules; create one with gemello alarm apply\n")
		return nil
	}
	w := cli.NewTable(a.Stdout)
	w.Printf("RULE\tSEVERITY\tACTIVE\tSOURCE\tNOTIFY\tCONDITION\n")
	var notes strings.Builder
	for i := range list {
		r := &list[i]
		w.Printf("%s\t%s\t%d\t%s\t%s\t%s\n", r.Name, string(r.Severity), r.Active, cmp.Or(r.Topic, "devices"), cmp.Or(strings.Trim(strings.Join(r.Notify, ",")+","+r.Escalate, ","), "-"), describeCondition(&r.Rule))
		if !r.MutedUntil.IsZero() {
			fmt.Fprintf(&notes, "%s: muted until %s\n", r.Name, alarmTime(r.MutedUntil))
		}
		if r.Flapping > 0 {
			fmt.Fprintf(&notes, "%s: %s flapping; add --for, or a --clear condition with a margin\n", r.Name, plural.Count(r.Flapping, "alarm"))
		}
		if c := r.Coverage; c != nil && c.Lost > 0 && !c.Blind {
			fmt.Fprintf(&notes, "%s: usable values from %s; lost: %s\n", r.Name, describeCoverage(r), printable.Text(c.DescribeLost(3)))
		}
		if r.Problem != "" {
			fmt.Fprintf(&notes, "%s: %s\n", r.Name, config.OneLine(r.Problem))
		}
	}
	if err := w.Flush(); err != nil || notes.Len() == 0 {
		return err
	}
	cli.PrintWrapped(a.Stdout, "\n%s", notes.String())
	return nil
}

// describeCondition says in one line when a rule raises an alarm.
func describeCondition(r *alarm.Rule) string {
	text := r.Condition()
	if r.NoData != "" {
		text += ", or no data for " + r.NoData
	}
	if r.Devices != "" {
		text += ", on devices with " + r.Devices
	}
	return strings.Join(strings.Fields(text), " ")
}

// describeCoverage says for how many devices a rule has usable values. It returns "" if that is unknown.
func describeCoverage(r *alarmapi.RuleStatus) string {
	c, noun := r.Coverage, "device"
	if c == nil {
		return ""
	}
	if !r.PerDevice() {
		noun = "key"
	}
	text := fmt.Sprintf("%d of %s", c.Usable, plural.Count(c.Devices, noun))
	if c.Partial {
		text += " (not all are counted)"
	}
	return text
}

func printAlarmRule(out io.Writer, r *alarmapi.RuleStatus, links [][2]string) error {
	lines := [][2]string{{"name", r.Name}}
	for _, o := range rules.OptionsOf(&r.Rule) {
		lines = append(lines, [2]string{o.Flag, o.Value})
	}
	lines = append(lines, [][2]string{
		{"created", alarmTime(r.Created)}, {"applied", alarmTime(r.Applied)}, {"muted until", alarmTime(r.MutedUntil)},
		{"active", strconv.Itoa(r.Active)}, {"unacknowledged", strconv.Itoa(r.Unacknowledged)}, {"flapping", strconv.Itoa(r.Flapping)},
		{"pending", strconv.Itoa(r.Pending)}, {"skipped messages", strconv.FormatInt(r.Skipped, 10)}, {"problem", r.Problem},
		{"usable values", describeCoverage(r)},
	}...)
	if c := r.Coverage; c != nil {
		for _, d := range c.LostDevices {
			lines = append(lines, [2]string{"lost", fmt.Sprintf("%s: %s since %s", d.Key, d.Reason, alarmTime(d.Since))})
		}
		if more := c.Lost - len(c.LostDevices); more > 0 {
			lines = append(lines, [2]string{"lost", fmt.Sprintf("%d more", more)})
		}
	}
	return printNamedValues(out, append(lines, links...))
}

// printAlarm prints one alarm with its notifications.
func printAlarm(out io.Writer, a *alarm.Alarm) error {
	action := func(at time.Time, by, note string) string {
		if by == "" {
			return alarmTime(at)
		}
		return strings.TrimSuffix(alarmTime(at)+" by "+by+": "+note, ": ")
	}
	lines := [][2]string{
		{"rule", a.Rule}, {"key", a.Key}, {"device", a.DeviceID}, {"label", a.Label}, {"severity", string(a.Severity)},
		{"state", describeState(a.State, a.Muted, a.Flapping)}, {"reason", string(a.Reason)}, {"values", string(a.Values)},
		{"raised", alarmTime(a.Since)}, {"present values", describePresent(a)},
		{"acknowledged", action(a.AcknowledgedAt, a.AcknowledgedBy, a.Note)}, {"cleared", action(a.ClearedAt, a.ClearedBy, a.ClearNote)},
		{"muted until", alarmTime(a.MutedUntil)},
	}
	for _, n := range a.Notifications {
		what := n.Kind
		if n.Count > 1 {
			what = fmt.Sprintf("the last of %d reminders", n.Count)
		}
		lines = append(lines, [2]string{"notified", fmt.Sprintf("%s %s: %s", alarmTime(n.Time), cmp.Or(n.Sink, "a sink"), what)})
	}
	return printNamedValues(out, lines)
}

// printNamedValues prints the values that are not empty, each after its name.
func printNamedValues(out io.Writer, lines [][2]string) error {
	w := cli.NewTable(out)
	for _, line := range lines {
		if line[1] != "" {
			w.Printf("%s\t%s\n", line[0], line[1])
		}
	}
	return w.Flush()
}

// describeState returns a state with the marks for muted and flapping alarms.
func describeState(state alarm.State, muted, flapping bool) string {
	text := string(state)
	if muted {
		text += ", muted"
	}
	if flapping {
		text += ", flapping"
	}
	return text
}

// describeValues returns the values of an alarm, followed by its acknowledgement if it has one.
func describeValues(values []byte, by, note string) string {
	switch {
	case note != "":
		return fmt.Sprintf("%s  %s: %s", values, by, note)
	case by != "":
		return fmt.Sprintf("%s  acknowledged by %s", values, by)
	}
	return string(values)
}

// describePresent returns the present values of an alarm with their time, or "" if it has none.
func describePresent(a *alarm.Alarm) string {
	if a.Present == nil {
		return ""
	}
	return string(a.Present) + " at " + alarmTime(a.PresentAt)
}

func printAlarmRow(w cli.Table, a *alarm.Alarm) {
	values := a.Values
	if a.Present != nil && !bytes.Equal(a.Present, a.Values) {
		values = fmt.Appendf(nil, "%s  now %s", a.Values, describePresent(a))
	}
	details := describeValues(values, a.AcknowledgedBy, a.Note)
	if !a.ClearedAt.IsZero() {
		details += "  cleared at " + alarmTime(a.ClearedAt)
	}
	if a.ClearedBy != "" {
		details += " by " + a.ClearedBy
	}
	key := a.Key
	if a.Label != "" && a.Key == a.DeviceID {
		key += fmt.Sprintf(" (%.40s)", a.Label)
	}
	w.Printf("%s\t%s\t%s\t%s\t%s\t%s\n", a.Rule, key, string(a.Severity), describeState(a.State, a.Muted, a.Flapping), alarmTime(a.Since), details)
}

// printAlarmEvents prints events as a table, in the given order.
func printAlarmEvents(out io.Writer, events []alarm.Event) error {
	w := cli.NewTable(out)
	w.Printf("TIME\tRULE\tKEY\tSEVERITY\tSTATE\tVALUES\n")
	for i := range events {
		e := &events[i]
		details := describeValues(e.Values, e.By, e.Note)
		if e.ClearedBy != "" {
			details = strings.TrimSuffix(fmt.Sprintf("%s  cleared by %s: %s", e.Values, e.ClearedBy, e.Note), ": ")
		} else if e.Reason != "" {
			details += "  " + string(e.Reason)
		}
		w.Printf("%s\t%s\t%s\t%s\t%s\t%s\n", alarmTime(e.Time), e.Rule, e.Key, string(e.Severity), describeState(e.State, e.Muted, e.Flapping), details)
	}
	return w.Flush()
}
