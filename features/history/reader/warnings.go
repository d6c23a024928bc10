package reader

import (
	"fmt"
	"slices"
	"time"

	"github.com/gemello/gemello/features/history/manifest"
	"github.com/gemello/gemello/internal/warning"
	"github.com/gemello/gemello/persistence/history"
)

// maxGapWarnings limits the warnings about gaps. The last one covers all further gaps.
const maxGapWarnings = 5

func (q *query) warnings(begin manifest.Begin) (all []warning.Coded) {
	if q.filter.WarnsOnlyOfLosses {
		begin = q.unlessNothingOlder(begin)
	}

	measured := q.filter.Measured
	if begin.Cause == manifest.NothingOlder && !measured.IsZero() && !q.vanished {
		if measured.FromMillis() < begin.Time {
			all = append(all, warning.Coded{Code: history.BeginsLater, Message: fmt.Sprintf(
				"the range begins before the history does: no record arrived before %s, so the only earlier readings are those that were sent late", text(begin.Time))})
		}
	} else if begin.Cause != "" && q.filter.From < begin.Time {
		all = append(all, warning.Coded{Code: history.BeginsLater, Message: q.explainBegin(begin)})
	}
	return append(all, q.gapWarnings()...)
}

// restores returns what the log has lost in restores from exact backups.
func (q *query) restores() []manifest.Gap {
	if q.view == nil {
		return nil
	}
	return q.view.Restores()
}

// givenUp returns the gaps of the files that the owner has given up, unless they had no reading of the range.
func (q *query) givenUp() (gaps []manifest.Gap) {
	for _, r := range q.manifest.Lost {
		isComparable := q.source == history.Devices && !r.Measured.IsZero() && !q.filter.Measured.IsZero()
		if !isComparable || r.Measured.Span().Overlaps(q.filter.Measured) {
			gaps = append(gaps, manifest.Gap{From: r.Arrived.From, To: r.Arrived.To - 1, Cause: r.Cause})
		}
	}
	return gaps
}

func (q *query) gapWarnings() (all []warning.Coded) {
	var known manifest.Manifest
	if q.manifest != nil {
		known.AddGaps(slices.Concat(q.manifest.Gaps, q.resumed.Gaps, q.givenUp())...)
	} else if q.source == history.Devices { // the doubts of a topic say what it lacks
		known.AddGaps(q.restores()...)
	}

	measured := q.filter.Measured
	gaps := slices.DeleteFunc(known.Gaps, func(g manifest.Gap) bool { return g.To < q.filter.From || g.From >= q.filter.To })
	for i, g := range gaps {
		message := fmt.Sprintf("records between %s and %s may be missing, because ", text(g.From), text(g.To+999))
		switch {
		case i == maxGapWarnings-1 && len(gaps) > maxGapWarnings:
			message = fmt.Sprintf("the history has %d more gaps between %s and %s", len(gaps)-i, text(g.From), text(gaps[len(gaps)-1].To+999))
			return append(all, warning.Coded{Code: history.Gap, Message: message})
		case g.Cause == manifest.LogRestored:
			message += "the hub was restored from an earlier backup"
		case g.Cause == manifest.GivenUp:
			message += "a missing or damaged file of the history was given up"
		case g.Cause == manifest.LogRetention:
			message += "the log's retention deleted them before they were copied to the history"
		case g.Cause == manifest.LogSetBack:
			message += "the log was set back, and lost them before they were copied to the history"
		case q.source == history.Devices:
			message += "the hub was restored before they were copied to the history"
		default:
			message += "the topic was created again, or the hub was restored, before they were copied to the history"
		}
		if !measured.IsZero() && g.From >= measured.ToMillis() {
			message += "; they may have had late readings of the range"
		}
		all = append(all, warning.Coded{Code: history.Gap, Message: message})
	}
	return all
}

func (q *query) explainBegin(begin manifest.Begin) string {
	at := text(begin.Time)
	switch {
	case q.vanished && begin.Cause != manifest.Expired && begin.Cause != manifest.SizeLimit:
		return fmt.Sprintf("the range begins before the history does: records before %s may be missing, because the history's files have disappeared from history.location", at)
	case begin.Cause == manifest.NothingOlder:
		return "the range begins before the history does: there are no records before " + at
	case q.pin == nil:
		return fmt.Sprintf("the range begins before the log does: records before %s may be missing, because %s has no history that keeps them longer", at, q.source)
	case begin.Cause == manifest.Expired:
		return fmt.Sprintf("the range begins before the history does: records before %s have expired, unless the log still has them", at)
	case begin.Cause == manifest.SizeLimit:
		return fmt.Sprintf("the range begins before the history does: records before %s were deleted to stay within history.max_bytes, unless the log still has them", at)
	default:
		return fmt.Sprintf("the range begins before the history does: records before %s may be missing, because the log no longer had them when the history began", at)
	}
}

// text writes a time to the second, in a form that --from accepts.
func text(ms int64) string { return time.UnixMilli(ms).UTC().Format(time.RFC3339) }
