package past

import (
	"fmt"
	"strings"

	"github.com/gemello/gemello/internal/plural"
	"github.com/gemello/gemello/sql"
	"github.com/gemello/gemello/sql/syntax"
)

func (e *explanation) say(indent, format string, args ...any) {
	e.lines = append(e.lines, indent+fmt.Sprintf(format, args...))
}

// list writes a line with some texts, unless there are none.
func (e *explanation) list(indent, title string, texts []string) {
	if len(texts) > 0 {
		e.say(indent, "%s: %s", title, syntax.ClipTo(strings.Join(texts, ", "), 1000))
	}
}

// stage describes a stage, and then its inputs.
func (e *explanation) stage(s *sql.Stage, indent string) {
	switch {
	case s.Shortcut != nil && e.reports[s.Shortcut.Stage.Queries[0]] != nil:
		e.stage(s.Shortcut.Stage, indent)
		for _, join := range s.Shortcut.Joins {
			e.say(indent, "  Look up joined rows in the scan (row by row if their keys repeat)")
			e.stage(join.Inputs[join.Join.Held], indent+"    ")
		}
		return
	case s.Queries != nil:
		e.queries(s, indent)
	case s.Join != nil:
		e.say(indent, "Join row by row, with the smaller side in memory")
		if e.analyzes {
			e.say(indent, "  Joined rows: %d", e.joined[s])
		}
	case s.Over != nil:
		e.say(indent, "Compute window functions row by row")
	case s.Fill != nil && s.Fill.Gap == sql.NoColumn:
		e.say(indent, "Fill gaps row by row")
	case s.Fill != nil:
		e.say(indent, "Find the nearest row, row by row")
	case s.Series != nil || s.Unnest != nil:
		e.say(indent, "Expand a series or an array row by row")
	case len(s.Inputs) > 0:
		e.say(indent, "Append rows")
	default:
		e.say(indent, "Read rows from memory")
	}
	for _, input := range s.Inputs {
		e.stage(input, indent+"  ")
	}
}

func (e *explanation) queries(s *sql.Stage, indent string) {
	out, leaves := s.Queries[0], sql.Leaves(s.Queries)
	if out.Top < all {
		e.say(indent, "Keep the first %s", plural.Count(int(out.Top), "row"))
	}
	report := e.reports[out]
	if report != nil && report.hasStretches {
		e.say(indent, "Sort, using the order of the files")
	} else if out.Sorted() {
		e.say(indent, "Sort")
	}
	if !out.IsLeaf() && out.Window != nil {
		e.say(indent, "Group row by row")
	} else if !out.IsLeaf() {
		e.say(indent, "Select row by row")
	}
	if report != nil && report.hasSeries {
		e.say(indent, "Merge the readings of each series, using the order of the files")
	}
	for _, leaf := range leaves {
		e.say(indent, "Scan %s", strings.TrimPrefix(leaf.Source, "$"))
		if leaf.Source == syntax.TwinsSource {
			return
		}
		work := leaf.DescribeScan(report != nil && (report.projects || report.hasSeries))
		if report != nil && report.rowByRow[leaf] {
			work = sql.ScanWork{Columns: work.Columns, RowByRow: []string{"all records, because of HOLD or DEDUPLICATE BY"}}
		}
		e.list(indent, "  Columns", work.Columns)
		if report != nil && len(report.files) > len(report.plainFiles) {
			e.list(indent, "  On vectors", work.OnVectors)
			e.list(indent, "  Called row by row, once for equal arguments", work.Called)
			e.list(indent, "  Row by row", work.RowByRow)
		}
	}
	if report != nil && len(leaves) > 0 {
		e.report(report, indent+"  ")
	}
}

func (e *explanation) report(s *scanReport, indent string) {
	switch {
	case e.analyzes:
		e.say(indent, "Files: %d read of the %d that can match", len(s.readFiles), len(s.files))
		e.say(indent, "Records: %d on vectors, %d row by row from columns, %d parsed", max(s.records-s.shown-s.parsed, 0), s.shown, s.parsed)
	case s.endsEarly:
		e.say(indent, "Files: at most %d, until the limit is reached", len(s.files))
	default:
		e.say(indent, "Files: %d", len(s.files))
	}
	if n := len(s.plainFiles); n > 0 {
		e.say(indent, "Parsed row by row: %s without columns", plural.Count(n, "file"))
	}
	if s.logParts > 0 {
		e.say(indent, "Parsed row by row: the records that are only in the log")
	}
}
