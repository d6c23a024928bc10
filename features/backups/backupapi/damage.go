package backupapi

import (
	"fmt"
	"strings"

	"github.com/gemello/gemello/internal/plural"
	"github.com/gemello/gemello/internal/shellword"
	"github.com/gemello/gemello/persistence/backupstore"
)

// mostNamed is how many damaged backups a message names.
const mostNamed = 10

// Damage is something that a backup has found, with its one remedy. No text names the location.
type Damage struct {
	// OfHub says that the hub's own files are damaged, and not those at the location.
	OfHub bool
	// Detail is like Cause, but names a file.
	Cause, Detail, Impact, Remedy string
}

// Damage returns what the backup has found on the hub and at its location. logDir is the directory of the node's log.
// It is empty for a client, which then refers to the node's own advice.
func (r *Result) Damage(logDir string) (list []Damage) {
	if r.DamagedFiles > 0 {
		list = append(list, r.damageOfHub(logDir))
	}
	if len(r.DamagedBackups) > 0 {
		list = append(list, r.damageOfLocation())
	}
	return list
}

func (r *Result) damageOfHub(logDir string) Damage {
	d := Damage{OfHub: true, Cause: fmt.Sprintf("backup %d has found %s on the hub", r.Number, plural.Count(r.DamagedFiles, "damaged or missing file"))}
	d.Detail = fmt.Sprintf("%s; one is %s", d.Cause, r.DamagedFile)
	d.Impact = "a restore of this backup lacks what is damaged"

	switch {
	case !backupstore.IsDispensable(r.DamagedFile):
		d.Impact = "this backup cannot be restored, so the last one that can is kept"
		d.Remedy = "'gemello problems' says how to repair the log"
		if logDir != "" {
			d.Remedy = fmt.Sprintf("stop the node, run '%s', and make a new backup", shellword.Gemello("log", "repair", "--data", logDir))
		}
	case strings.HasPrefix(r.DamagedFile, "history/"):
		d.Remedy = fmt.Sprintf("run '%s', and make a new backup", shellword.Gemello("history", "restore"))
	default:
		d.Remedy = "replace or delete the damaged file, and make a new backup"
	}
	return d
}

func (r *Result) damageOfLocation() Damage {
	var lists []string
	for _, number := range r.DamagedBackups[:min(len(r.DamagedBackups), mostNamed)] {
		lists = append(lists, backupstore.ListPattern(number))
	}

	cause := fmt.Sprintf("the location has %s whose files are damaged or have vanished", plural.Count(len(r.DamagedBackups), "earlier backup"))
	return Damage{
		Cause: cause, Detail: cause,
		Impact: "the hub no longer has those files, so a restore of such a backup fails or lacks them; a failing disk or a lifecycle rule may be the cause",
		Remedy: fmt.Sprintf("once you can do without such a backup, delete %s at the location, and make a new backup", strings.Join(lists, " ")),
	}
}
