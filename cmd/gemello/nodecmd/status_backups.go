package nodecmd

import (
	"fmt"
	"strings"
	"time"

	"github.com/gemello/gemello/features/backups/backupapi"
	"github.com/gemello/gemello/hub/config"
	"github.com/gemello/gemello/internal/duration"
)

// printBackups prints the age of the last good backup, and the schedule.
func (s *nodeSummary) printBackups(b *strings.Builder) {
	st := s.Backups
	if st != nil && st.Rehearsal {
		b.WriteString("rehearsal: this hub is a restored copy, whose sinks, webhooks, bridges and backups are off\n")
	}
	if st == nil || st.Off != "" {
		return
	}

	switch {
	case st.AgeSeconds != nil:
		fmt.Fprintf(b, "backup: %s old", duration.Rough(time.Duration(*st.AgeSeconds*float64(time.Second))))
		if st.Last.Location != "" {
			fmt.Fprintf(b, ", in %s", config.OneLine(st.Last.Location))
		}
	case st.Running:
		b.WriteString("backup: the first one is running")
	default:
		b.WriteString("backup: none")
	}

	if st.Every != "" {
		fmt.Fprintf(b, "; every %s%s, kept for %s\n", st.Every, otherLocation(st), st.Keep)
	} else {
		b.WriteString("; backup.location is not set\n")
	}

	if st.Failure != "" {
		fmt.Fprintf(b, "  the last attempt failed: %s\n", config.OneLine(st.Failure))
	} else if st.Last != nil && st.Last.Warning != "" {
		fmt.Fprintf(b, "  warning: %s\n", config.OneLine(st.Last.Warning))
	}
}

// otherLocation names the location of the schedule, unless the last backup is there.
func otherLocation(st *backupapi.Status) string {
	if st.Location == "" || (st.Last != nil && st.Last.Location == st.Location) {
		return ""
	}
	return " in " + config.OneLine(st.Location)
}
