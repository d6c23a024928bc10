package recorder

import (
	"cmp"
	"context"
	"maps"
	"slices"
	"time"

	"github.com/gemello/gemello/features/history/manifest"
	"github.com/gemello/gemello/persistence/history"
	"github.com/gemello/gemello/windows"
	"github.com/gemello/gemello/windows/rowid/newest"
)

// The rows of windows are filed by their period, so all versions of a row meet in the files of one day.
//
//  1. A copy writes a file for each day that its rows belong to, however long ago that day was.
//  2. When the day is over, all of its files become one final file, in which the column current marks the rows that
//     count. The merge keeps the other versions too.
//  3. After a repair, the day is merged again, together with its final file.
//
// A day thus has one final file, and the folders of the days are the table. Why not give late rows further files, as
// late messages get: a newer version must change the mark of an older one.

// filing says to which files a row belongs.
type filing struct {
	day      int64
	byPeriod bool
}

func (f filing) compare(other filing) int {
	switch {
	case f.byPeriod == other.byPeriod:
		return cmp.Compare(f.day, other.day)
	case f.byPeriod:
		return 1
	}
	return -1
}

// filingOf returns the filing of a topic's row, which belongs to the given day unless it has a label. It uses the
// memory of record.
func (o *Options) filingOf(row *history.Row, record *newest.Record, day int64) filing {
	row.Describe(record)
	if !record.Labeled {
		return filing{day: day}
	}

	label := &record.Label
	last := min(max(label.End-1, 0), windows.MaxTick).Millis()

	// Daily rows are so few that a file for each day would take longer to open than to read.
	const shortestDay = 23 * windows.Hour
	if label.End-label.Start >= shortestDay {
		year, month, _ := time.UnixMilli(last).UTC().Date()
		last = time.Date(year, month, 1, 0, 0, 0, 0, time.UTC).UnixMilli()
	}

	return filing{day: floor(last, o.Day), byPeriod: true}
}

// restFor returns for how many milliseconds a day with some rows waits before it is written again. A millisecond for
// each row keeps a day that is repaired all the time from taking a noticeable share of a processor.
func (o *Options) restFor(rows int64) int64 { return max(o.Hour.Milliseconds()/60, rows) }

// planPeriods is planMerge for the files that are filed by period.
func (o *Options) planPeriods(m *manifest.Manifest, through, uptime int64, filling []int64, force bool) (plans []merge) {
	files := slices.DeleteFunc(slices.Clone(m.Files), func(f manifest.File) bool { return !f.ByPeriod || f.Damaged })
	slices.SortStableFunc(files, func(a, b manifest.File) int {
		return cmp.Or(cmp.Compare(a.Day, b.Day), cmp.Compare(o.dateOf(&a), o.dateOf(&b)))
	})
	isUrgent := force || len(m.Files) > maxFiles/2

	for _, day := range runs(files, func(f *manifest.File) int64 { return f.Day }) {
		start := day[0].Day
		waiting := slices.DeleteFunc(slices.Clone(day), func(f manifest.File) bool { return f.Level == manifest.Final })

		isFirstMerge := len(waiting) == len(day)
		hasRested := slices.ContainsFunc(waiting, func(f manifest.File) bool { return uptime-f.Uptime >= o.restFor(sumOfRows(day)) })
		isDue := (isFirstMerge || hasRested) && !slices.Contains(filling, start)

		switch {
		case len(waiting) == 0:
		case !force && !o.isFinished(start, through):
			if plan, due := o.planHour(waiting, through); due {
				plans = append(plans, plan)
			}
		case len(waiting) > maxFanIn:
			slices.SortStableFunc(waiting, func(a, b manifest.File) int { return cmp.Compare(a.Rows, b.Rows) })
			plans = append(plans, merge{inputs: waiting[:maxFanIn], level: manifest.Hourly})
		case isUrgent || isDue:
			plans = append(plans, merge{inputs: day, level: manifest.Final})
		}
	}

	return firstMerges(plans)
}

// isMisfiled reports whether an earlier release has filed rows of windows by their arrival.
func isMisfiled(f manifest.File) bool { return f.Labels.Labeled > 0 && !f.ByPeriod && !f.Damaged }

// refile splits a file that is misfiled. A file with the rows of many days is split in several steps, each of which
// streams the rows, because the file can be far larger than the memory.
func (s *session) refile(ctx context.Context, old manifest.File) error {
	const maxPieces = 8

	ctx, end := s.o.begin(ctx, "merge")
	defer end()

	var record newest.Record
	found := map[filing]bool{}
	err := s.eachRow(ctx, old, rowsOf(nil, history.Key|history.Properties), func(row *history.Row) error {
		found[s.o.filingOf(row, &record, old.Day)] = true
		return nil
	})
	if err != nil {
		return s.setAside(ctx, []manifest.File{old}, err)
	}

	var pieces []manifest.File
	defer func() { s.release(pieces...) }()

	for share := range slices.Chunk(slices.SortedFunc(maps.Keys(found), filing.compare), (len(found)+maxPieces-1)/maxPieces) {
		first, last := share[0], share[len(share)-1]
		piece := manifest.File{Day: first.day, ByPeriod: first.byPeriod && first == last, Uptime: old.Uptime}

		err := s.writeWithout(ctx, &piece, old, func(row *history.Row) bool {
			where := s.o.filingOf(row, &record, old.Day)
			return where.compare(first) < 0 || where.compare(last) > 0
		})
		if piece.Labels.Labeled > 0 && !piece.ByPeriod { // it must not expire by the date of its first window
			piece.Day = old.Day
		}
		pieces = append(pieces, piece)
		if err != nil {
			return s.setAside(ctx, []manifest.File{old}, err)
		}
	}

	return s.commit(ctx, func(m *manifest.Manifest) {
		m.Retire(old)
		m.Files = append(m.Files, pieces...)
	})
}
