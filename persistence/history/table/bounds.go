package table

import (
	"github.com/gemello/gemello/persistence/history"
	"github.com/gemello/gemello/windows"
)

// excludes reports whether [Options.Bounds] rule out all rows of a part.
func (t *Table) excludes(info *history.PartInfo) bool {
	for column, wanted := range t.o.Bounds {
		if !wanted.Overlaps(info.TimesOf(column)) {
			return true
		}
	}
	return false
}

// boundedEnds returns the ends of the windows that [Options.Bounds] leave, including those whose rows are missing.
func (t *Table) boundedEnds() windows.Span {
	ends := history.Always()
	for column, wanted := range t.o.Bounds {
		switch isStart, isEnd := t.edgeOf(column); {
		case isEnd:
			ends = ends.Common(wanted)
		case isStart:
			ends = ends.Common(windows.Span{After: wanted.After, Until: t.Doubts.LastEndFrom(wanted.Last())})
		}
	}
	return ends
}

// edgeOf reports which edge of the window a column is in all files that tell.
func (t *Table) edgeOf(column string) (isStart, isEnd bool) {
	isStart, isEnd = column == history.StartName, column == history.EndName

	isFirst := true
	for _, p := range t.Parts {
		periods := p.Info().Periods
		if periods.Paged {
			isStart = (isFirst || isStart) && periods.Starts.Has(column)
			isEnd = (isFirst || isEnd) && periods.Ends.Has(column)
			isFirst = false
		}
	}
	return isStart, isEnd
}
