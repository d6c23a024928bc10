package nodecmd

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/gemello/gemello/features/history/statusapi"
	"github.com/gemello/gemello/hub/config"
	"github.com/gemello/gemello/internal/bytesize"
	"github.com/gemello/gemello/internal/plural"
	"github.com/gemello/gemello/persistence/disk"
	"github.com/gemello/gemello/persistence/history"
)

// printHistory prints the state of the history, with a line for each source.
func (s *nodeSummary) printHistory(b *strings.Builder) {
	h := s.History
	switch {
	case h == nil:
		return
	case !h.Enabled:
		fmt.Fprintf(b, "history: off, because %s\n", config.OneLine(h.Reason))
		return
	}
	if slices.ContainsFunc(h.Sources, func(s statusapi.Source) bool { return s.Unknown }) {
		b.WriteString("history: size unknown")
	} else {
		fmt.Fprintf(b, "history: %s of at most %s", disk.Size(h.Bytes), bytesize.Format(h.MaxBytes))
	}
	if h.Location != "" {
		fmt.Fprintf(b, ", in %s", config.OneLine(h.Location))
	}
	b.WriteByte('\n')
	for i := range h.Sources {
		printHistorySource(b, &h.Sources[i])
	}
	if r := h.Results; r.Topics > 0 {
		fmt.Fprintf(b, "  %s: kept as long as in the log, %s in a further %s\n",
			plural.Count(r.Topics, "result topic"), plural.Count(r.Rows, "row"), disk.Size(r.Bytes))
	}
	printLargestSource(b, h)
}

// printLargestSource says who fills a history that is at least half full.
func printLargestSource(b *strings.Builder, h *statusapi.Status) {
	if len(h.Sources) == 0 || h.Bytes <= h.MaxBytes/2 {
		return
	}
	s := slices.MaxFunc(h.Sources, func(a, b statusapi.Source) int { return cmp.Compare(a.Bytes, b.Bytes) })
	fmt.Fprintf(b, "  the largest source is %s, with %d%% of the history", config.OneLine(s.Source), 100*s.Bytes/h.Bytes)
	if s.TopDevice != "" {
		fmt.Fprintf(b, "; device %s sent about %d%% of that", config.OneLine(s.TopDevice), s.TopPercent)
	}
	b.WriteByte('\n')
}

func printHistorySource(b *strings.Builder, s *statusapi.Source) {
	const shownGaps = 3
	name, setting := config.OneLine(s.Source), "its setting --history"
	if s.Source == history.Devices {
		setting = "history.keep"
	}
	format := func(t time.Time) string { return t.UTC().Format(time.RFC3339) }
	fmt.Fprintf(b, "  %s: kept for %s, ", name, config.OneLine(s.Keep))
	switch {
	case s.Unknown:
		b.WriteString("state unknown\n")
	case s.Files == 0:
		fmt.Fprintf(b, "no files yet, lag %d\n", s.Lag)
	default:
		fmt.Fprintf(b, "%s in %s from %s to %s, lag %d\n", plural.Count(s.Rows, "row"), disk.Size(s.Bytes), format(s.From), format(s.To), s.Lag)
	}
	if !s.ImportedFrom.IsZero() {
		fmt.Fprintf(b, "  %s: the imported readings go back to %s\n", name, format(s.ImportedFrom))
	}
	if s.Unpurged > 0 {
		fmt.Fprintf(b, "  %s: %s may still have rows that gemello history delete has hidden\n", name, plural.Count(s.Unpurged, "file"))
	}
	if s.Shortened {
		fmt.Fprintf(b, "  %s: the history is shorter than %s, because older files were deleted to stay within history.max_bytes\n", name, setting)
	}
	if !s.Restarted.IsZero() {
		fmt.Fprintf(b, "  %s: the history began again at %s, because its earlier files were not at history.location\n", name, format(s.Restarted))
	}
	earlier := max(len(s.Gaps)-shownGaps, 0)
	if earlier > 0 {
		fmt.Fprintf(b, "  %s: %d gaps; --json lists them all\n", name, len(s.Gaps))
	}
	for _, g := range s.Gaps[earlier:] {
		fmt.Fprintf(b, "  %s: gap from %s to %s, where records may be missing\n", name, format(g.From), format(g.To))
	}
}
