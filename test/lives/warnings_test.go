//go:build lives

package lives

import (
	"slices"

	"github.com/gemello/gemello/test/lives/model"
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
	return map[string]meaning{
		"incompleteRows": {coversWrong: true, remedy: repairChain},
		"readOtherwise":  {coversWrong: true, remedy: rereadAll},
	}
}

// rereadAll runs a reread, which the hub refuses until the pipelines read the present field.
func rereadAll(l *life, _ string) (actions []action) {
	for _, name := range l.readersOfOldField() {
		actions = append(actions, applyPipeline{Name: name, Field: l.model.Type.Field})
	}
	return append(actions, reread{})
}

// repairChain repairs a table, after the table from which it is computed.
func repairChain(l *life, table string) []action {
	if writer := (model.Pipeline{Name: table}).Writer(); writer != "" {
		return append(repairChain(l, writer), repair{Name: table})
	}
	return []action{repair{Name: table}}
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

// advice is the remedy of one code for one table.
type advice struct{ code, table string }

// followAdvice runs the commands of the advice that the owner has not followed yet, and reports whether there
// was any.
func (l *life) followAdvice(doubts []doubt, followed map[advice]bool) bool {
	var commands []action
	for _, d := range doubts {
		for _, code := range d.codes {
			if a := (advice{code, d.Table}); !followed[a] {
				followed[a] = true
				commands = append(commands, meanings()[code].remedy(l, d.Table)...)
			}
		}
	}
	if len(commands) == 0 {
		return false
	}

	l.note("the owner follows the advice")
	for i, c := range commands {
		if !slices.Contains(commands[:i], c) {
			c.do(l)
		}
	}
	return true
}
