package nodecmd

import (
	"fmt"
	"strings"
	"time"

	"github.com/gemello/gemello/hub/config"
	"github.com/gemello/gemello/internal/duration"
)

// printBackups prints the age of the last good backup, and the schedule. Problems are in the health report.
func (s *nodeSummary) printBackups(b *strings.Builder) {
	st := s.Backups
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
		fmt.Fprintf(b, "; every %s, kept for %s\n", st.Every, st.Keep)
	} else {
		b.WriteString("; backup.location is not set\n")
	}
}
