package main

import (
	"fmt"
	"io"
	"strings"

	"github.com/gemello/gemello/actors/partition/devices"
	"github.com/gemello/gemello/internal/printable"
	"github.com/gemello/gemello/persistence/backup"
)

// printRestored describes a restored backup, and the work in it that acts on devices.
func printRestored(a *app, asJSON bool, name string, r *backup.Reader, work *devices.RestoredWork) error {
	if asJSON {
		return (&adminFlags{app: a}).printJSON(struct {
			File string `json:"file"`
			backup.Header
			backup.Summary
			Pending *devices.RestoredWork `json:"pending"`
		}{name, r.Header, r.Summary(), work})
	}
	if err := printBackup(nil, false, a.stdout, name, r); err != nil {
		return err
	}
	_, err := io.WriteString(a.stdout, restoredWorkText(work))
	return err
}

// restoredWorkText returns an empty string if nothing in the backup acts on devices.
func restoredWorkText(w *devices.RestoredWork) string {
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
	case !w.Hold:
		return "the following will act on devices when the hub starts, even if it was completed or cancelled after the backup:\n" + list.String() +
			"to prevent this, delete the restored data before you start the hub, and restore again with --hold\n"
	case len(w.Campaigns) > 0:
		list.WriteString("to continue a campaign after the hub has started, run: gemello campaign resume ID\n")
	}
	return "the following was held back:\n" + list.String()
}
