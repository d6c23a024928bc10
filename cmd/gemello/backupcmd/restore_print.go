package backupcmd

import (
	"fmt"
	"io"
	"slices"
	"strings"

	"github.com/gemello/gemello/actors/backup"
	"github.com/gemello/gemello/actors/partition/devices"
	"github.com/gemello/gemello/cmd/gemello/cli"
	"github.com/gemello/gemello/internal/printable"
	"github.com/gemello/gemello/persistence/backupfile"
)

// print describes a restore that is complete, or a dry run.
func (c *restoreCommand) print(name string, r *backupfile.Reader, plan *backup.RestorePlan) error {
	if c.json {
		header := r.Header
		header.Partitions = plan.Partitions // scripts start the hub with this number
		header.Warnings = slices.Concat(header.Warnings, plan.Warnings)
		return (&cli.AdminFlags{App: c.app}).PrintJSON(struct {
			File string `json:"file"`
			backupfile.Header
			backupfile.Summary
			Pending     *devices.RestoredWork      `json:"pending"`
			DryRun      bool                       `json:"dryRun"`
			Contents    devices.StateCounts        `json:"contents"`
			Repartition *devices.RepartitionReport `json:"repartition,omitempty"`
			NotRestored []string                   `json:"notRestored"`
			LostSecrets []lostSecret               `json:"lostSecrets,omitempty"`
		}{name, header, r.Summary(), &plan.Work, c.dryRun, plan.Contents, plan.Change, notRestored(&r.Header, plan), c.replacement.secrets()})
	}
	if err := printBackup(nil, false, c.app.Stdout, name, r); err != nil {
		return err
	}
	text := warningLines(plan.Warnings)
	if c.dryRun || plan.Change != nil {
		text += contentsText(&plan.Contents) + repartitionText(plan.Change) +
			"the following does not move to the restored hub:\n  " + strings.Join(notRestored(&r.Header, plan), "\n  ") + "\n"
	}
	if plan.Refusal() == nil {
		text += restoredWorkText(&plan.Work, c.dryRun)
		if c.dryRun {
			text += "dry run: the backup can be restored; nothing was written\n"
		}
	}
	_, err := io.WriteString(c.app.Stdout, text)
	return err
}

func contentsText(c *devices.StateCounts) string {
	return fmt.Sprintf("  devices: %d, modules: %d, enrollments: %d, registrations: %d, jobs: %d, campaigns: %d\n"+
		"  queued commands: %d, feedback messages: %d, upload notifications: %d\n",
		c.Devices, c.Modules, c.Enrollments, c.Registrations, c.Jobs, c.Campaigns, c.Commands, c.Feedback, c.UploadNotifications)
}

// repartitionText returns an empty string if the number of partitions stays the same.
func repartitionText(r *devices.RepartitionReport) string {
	if r == nil {
		return ""
	}
	text := fmt.Sprintf("the number of partitions changes from %d to %d, with %d to %d devices in each\n", r.From, r.To, slices.Min(r.Devices), slices.Max(r.Devices))
	if r.To < r.From {
		// Azure never removes partitions, so its Python client claims every partition that the checkpoint
		// store lists, and counts the removed partitions towards its share.
		text += "  restart Event Hubs consumers with an empty checkpoint store, and let them start at the earliest event;\n" +
			"  with their old store, some clients claim the removed partitions and leave existing partitions unread\n"
	} else {
		text += "  restart Event Hubs consumers, and let them read a partition without a checkpoint from its beginning\n"
	}
	if r.ExcessNotifications > 0 {
		text += fmt.Sprintf("  %d feedback messages and upload notifications exceed the limit of their partition; receive them before new ones replace them\n", r.ExcessNotifications)
	}
	if r.ForgetsBatches {
		text += "  some edge gateways may deliver their last batch of messages twice, if the old hub has not confirmed it\n"
	}
	return text
}

// notRestored lists what the old hub has and the restored hub lacks.
func notRestored(h *backupfile.Header, plan *backup.RestorePlan) []string {
	list := []string{
		"changes that were made after the backup",
		"telemetry and events, including those that consumers, sinks and webhooks have not received yet",
		"open windows of pipelines, unless their source topics remain on the same Kafka cluster",
		"late messages and dead letters",
		"the records of result topics and your own topics, unless they remain on the same Kafka cluster",
		"each device's list of twin changes, the audit trail, console sessions, and import and export jobs",
		"offsets of Kafka consumer groups and sinks, unless they remain on the same Kafka cluster",
		"the files of the history; keep history.location, or copy the folder history from the old data directory",
		"uploaded files, firmware images, Event Hubs checkpoints and the files of sinks; copy files.dir and archive.dir",
	}
	if plan.Summary().MQTT > 0 {
		list = append(list, "queued MQTT messages; retained messages and the subscriptions of persistent sessions do move")
	}
	if plan.Summary().Alarms > 0 {
		list = append(list, "past alarm events; the alarms themselves, with their acknowledgements and mutes, do move")
	}
	if !h.WithKey {
		list = append(list, "the hub key and the TLS files, because the backup was created without --with-key")
	}
	return list
}

// restoredWorkText returns an empty string if nothing in the backup acts on devices.
func restoredWorkText(w *devices.RestoredWork, dryRun bool) string {
	var list strings.Builder
	add := func(state, held, format string, args ...any) {
		if w.Hold {
			state = held
		}
		fmt.Fprintf(&list, "  %s\n", printable.Text(fmt.Sprintf(format, args...)+": "+state))
	}
	for _, c := range w.Campaigns {
		add(string(c.Status)+"; open offers are valid", "paused; open offers are withdrawn", "campaign %s (image %s)", c.ID, c.Image)
	}
	for _, j := range w.Jobs {
		add(string(j.Status), "cancelled", "job %s (%s)", j.ID, j.Type)
	}
	addCommands := func(count int, recipient string) {
		add(fmt.Sprint(count, " queued"), fmt.Sprint(count, " dropped"), "commands for %s", recipient)
	}
	unlisted := w.Commands
	for _, q := range w.Queues {
		addCommands(q.Commands, q.Recipient)
		unlisted -= q.Commands
	}
	if unlisted > 0 {
		addCommands(unlisted, fmt.Sprint(w.Recipients-len(w.Queues), " more devices"))
	}
	switch {
	case list.Len() == 0:
		return ""
	case dryRun && w.Hold:
		return "the following would be held back:\n" + list.String()
	case dryRun:
		return "the following would act on devices when the hub starts, unless you restore with --hold:\n" + list.String()
	case !w.Hold:
		return "the following will act on devices when the hub starts, even if it was completed or cancelled after the backup:\n" + list.String() +
			"to prevent this, delete the restored data before you start the hub, and restore again with --hold\n"
	case len(w.Campaigns) > 0:
		list.WriteString("to continue a campaign after the hub has started, run: gemello campaign resume ID\n")
	}
	return "the following was held back:\n" + list.String()
}
