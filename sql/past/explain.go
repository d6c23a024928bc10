package past

import (
	"context"
	"fmt"
	"regexp"
	"slices"
	"strings"

	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/sql"
	"github.com/gemello/gemello/sql/jsontext"
	"github.com/gemello/gemello/windows"
)

// explainPrefix matches EXPLAIN with its options, after any comments.
var explainPrefix = regexp.MustCompile(`(?is)^(?:\s|--[^\n]*\n|/\*.*?\*/)*EXPLAIN\b((?:\s+(?:ANALY[SZ]E|VERBOSE)\b)+|\s*\(\s*` +
	`(?:ANALY[SZ]E|VERBOSE|COSTS|SETTINGS|BUFFERS|WAL|TIMING|SUMMARY|FORMAT)\b[\w\s,]*\))?`)

// planColumn is the only column of the result of EXPLAIN.
const planColumn = "QUERY PLAN"

// compileExplain compiles a text that begins with a match of explainPrefix.
func compileExplain(text string, match []string, o CompileOptions) (*Query, error) {
	analyzes := false
	for option := range strings.SplitSeq(strings.Trim(strings.ToUpper(match[1]), "() \t\r\n"), ",") {
		words := strings.Fields(option)
		if slices.Contains(words, "FORMAT") && !slices.Contains(words, "TEXT") {
			return nil, fmt.Errorf("EXPLAIN gives only text; remove the option FORMAT%.0w", device.ErrArgument)
		}
		if strings.Contains(option, "ANALY") {
			analyzes = !slices.Contains([]string{"FALSE", "OFF", "0"}, words[len(words)-1])
		}
	}
	blanks := strings.Map(func(r rune) rune { // errors keep their positions
		if r == '\n' {
			return r
		}
		return ' '
	}, match[0])
	explained, err := compile(blanks+text[len(match[0]):], o)
	if err != nil {
		return nil, err
	}
	q, err := compile(`SELECT '' AS "`+planColumn+`"`, CompileOptions{Postgres: &sql.Postgres{}})
	if err != nil {
		return nil, err
	}
	q.explained, q.analyzes = explained, analyzes
	q.Sources, q.ReadsTwin, q.ReadsClock, q.Staged = explained.Sources, explained.ReadsTwin, explained.ReadsClock, explained.Staged
	q.Plans, q.Parameters = explained.Plans, explained.Parameters
	return q, nil
}

// scanReport says what a stage can read, and with EXPLAIN ANALYZE what it has read.
type scanReport struct {
	files, plainFiles, readFiles map[string]bool
	logParts                     int
	hasStretches, projects       bool
	endsEarly                    bool
	hasSeries                    bool
	rowByRow                     map[*sql.Query]bool // the leaves that do not use their column plans
	records                      int64
	ways
}

// ways counts the records that did not stay in vectors: see [pageReader].
type ways struct{ shown, parsed int64 }

// explanation collects the reports of a run, by the first plan of each stage.
type explanation struct {
	analyzes bool
	reports  map[*sql.Query]*scanReport
	joined   map[*sql.Stage]int64
	lines    []string
}

// note records the parts of a run that has ended.
func (e *explanation) note(r *run, parts []*part) {
	s := &scanReport{files: map[string]bool{}, plainFiles: map[string]bool{}, readFiles: map[string]bool{}, records: r.records.Load()}
	e.reports[r.q.Outputs[0]], s.hasStretches, s.projects = s, r.hasStretches(), r.projectsOnVectors()
	s.hasSeries, s.rowByRow = r.hasSeries(), map[*sql.Query]bool{}
	for _, leaf := range r.q.leaves {
		s.rowByRow[leaf] = leaf.ColumnPlan() != nil && !r.usesVectors(leaf)
	}
	for _, p := range parts {
		s.shown, s.parsed = s.shown+p.shown, s.parsed+p.parsed
		s.endsEarly = r.cutsOff && p.lowest != nil && r.q.Outputs[0].Top < all
		if p.info.File == "" {
			s.logParts++
			continue
		}
		s.files[p.info.File] = true
		if !p.info.Paged {
			s.plainFiles[p.info.File] = true
		}
		if p.scanned {
			s.readFiles[p.info.File] = true
		}
	}
}

// explain runs a query that begins with EXPLAIN.
func (q *Query) explain(ctx context.Context, o Options) (stats Stats, err error) {
	e := &explanation{analyzes: q.analyzes, reports: map[*sql.Query]*scanReport{}, joined: map[*sql.Stage]int64{}}
	silent, plan := o, q.explained.plan
	silent.Limit, silent.explanation = 0, e
	if o.Values != nil {
		silent.Values = func([]windows.Value) error { return nil }
	}
	silent.Row = func([]byte) error { return nil }
	stats, err = q.explained.Run(ctx, silent)
	if err != nil {
		return stats, err
	}
	e.stage(plan.Result, "")
	for i, l := range plan.Subqueries {
		if l.Stage != nil {
			e.say("", "Subquery %d", i+1)
			e.stage(l.Stage, "  ")
		}
	}
	stats.Rows = int64(len(e.lines))
	for _, line := range e.lines {
		if o.Values != nil {
			err = o.Values([]windows.Value{windows.StringOf(line)})
		} else {
			err = o.Row(append(jsontext.AppendQuoted([]byte(`{"`+planColumn+`":`), line), '}'))
		}
		if err != nil {
			break
		}
	}
	return stats, err
}

// listParts opens the sources of all stages, for an EXPLAIN that does not run its query.
func (q *Query) listParts(ctx context.Context, o Options) error {
	o.Warn = nil
	for _, stage := range q.plan.Stages() {
		if stage.Queries == nil {
			continue
		}
		own := o
		if stage != q.plan.Result {
			own.Values = func([]windows.Value) error { return nil }
		}
		if _, err := q.stages[stage].runStage(ctx, own, stageInput{}, nil); err != nil {
			return err
		}
	}
	return nil
}
