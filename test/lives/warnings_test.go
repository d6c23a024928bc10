//go:build lives

package lives

import (
	"slices"
)

// readingsTable is the table of the devices' messages.
const readingsTable = "devices"

// warning is a warning of a query. The simulator decides only by its code.
type warning struct{ Code, Message string }

// meaning is what a code says about the rows of its query, and what it advises.
type meaning struct {
	coversWrong   bool // a row may have other values, or may not belong there
	coversMissing bool // a row may be missing
	remedy        func(l *life, table string) []action
}

// meanings has the codes that put rows in doubt. No other warning excuses a wrong row.
func meanings() map[string]meaning {
	doubtful := meaning{coversWrong: true, coversMissing: true, remedy: listedRemedies}
	return map[string]meaning{
		"pendingRows":    doubtful,
		"outdatedRows":   doubtful,
		"incompleteRows": doubtful,
		"readOtherwise":  {coversWrong: true, remedy: func(*life, string) []action { return []action{reread{}} }},
	}
}

// listedRemedies returns the commands that the pipeline's status names for a table, apart from --accept. A reread
// comes first, and a writer before its reader.
func listedRemedies(l *life, table string) (actions []action) {
	var doubts []doubtfulWindows
	for _, p := range l.listPipelines() {
		doubts = append(doubts, slices.DeleteFunc(p.Doubts, func(d doubtfulWindows) bool { return d.Table != table })...)
	}
	if len(doubts) == 0 { // only the labels of the rows say that they are incomplete
		return []action{remedy{Name: table}}
	}

	if slices.ContainsFunc(doubts, func(d doubtfulWindows) bool { return d.Remedy == "reread" }) {
		actions = append(actions, reread{})
	}
	for _, name := range l.pipelineNames() {
		for _, d := range doubts {
			if d.Pipeline == name && d.Remedy != "reread" && d.Remedy != "accept" {
				actions = append(actions, remedy{Name: name, Force: d.Remedy == "force"})
			}
		}
	}
	return actions
}

// doubtCodes returns the codes among some warnings that put rows in doubt.
func doubtCodes(warnings []warning) (codes []string) {
	for _, w := range warnings {
		if _, ok := meanings()[w.Code]; ok {
			codes = append(codes, w.Code)
		}
	}
	slices.Sort(codes)
	return slices.Compact(codes)
}

// covers reports whether one of the codes warns of a row that is missing, or else wrong.
func covers(codes []string, isMissing bool) bool {
	return slices.ContainsFunc(codes, func(code string) bool {
		if isMissing {
			return meanings()[code].coversMissing
		}
		return meanings()[code].coversWrong
	})
}

// doubt is a row or a reading about which the hub warns. The finding has the row, whether or not it is wrong.
type doubt struct {
	finding
	codes []string
}

// followAdvice runs the advised commands that the owner has run less than twice, and reports whether there were any.
// One command can bring a doubt to light that needs an earlier command again.
func (l *life) followAdvice(doubts []doubt, followed map[action]int) bool {
	type subject struct{ code, table string }
	asked := map[subject]bool{}

	var commands []action
	for _, d := range doubts {
		for _, code := range d.codes {
			if asked[subject{code, d.Table}] {
				continue
			}
			asked[subject{code, d.Table}] = true

			for _, c := range meanings()[code].remedy(l, d.Table) {
				if followed[c] < 2 && !slices.Contains(commands, c) {
					followed[c]++
					commands = append(commands, c)
				}
			}
		}
	}
	if len(commands) == 0 {
		return false
	}

	l.note("the owner follows the advice")
	for _, c := range commands {
		c.do(l)
	}
	return true
}
