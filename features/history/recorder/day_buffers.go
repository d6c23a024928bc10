package recorder

import (
	"runtime"

	"github.com/gemello/gemello/features/history/deletions"
	"github.com/gemello/gemello/features/history/rowfile"
	"github.com/gemello/gemello/persistence/history"
	"github.com/gemello/gemello/windows/rowid/newest"
)

// maxDays limits the files of one copy. Only a producer's own timestamps, or the repair of a long past, reach it.
const maxDays = 400

// dayBuffers collects the rows of one copy by day.
type dayBuffers struct {
	o     *Options
	now   int64
	topic bool
	days  map[filing]*rowfile.Buffer
	bytes int64

	// deleted has the deletions whose rows are left out.
	deleted deletions.Set

	record     newest.Record
	lastFiling filing
	last       *rowfile.Buffer // that of lastFiling; nil before the first row
	faulted    bool
}

// add takes a row. It returns false if the row must wait for the next copy.
func (d *dayBuffers) add(row *history.Row) bool {
	if d.deleted.Hides(row.Key, row.Time, 0) {
		return true
	}
	if d.o.Fault != NoFault && !d.faulted {
		d.faulted = true
		if d.o.Fault == LoseRecord {
			return true
		}
		d.add(row)
	}

	where := filing{day: floor(row.Time, d.o.Day)}
	if d.topic {
		where = d.o.filingOf(row, &d.record, where.day)
	}
	if (d.last == nil || where != d.lastFiling) && !d.turnTo(where) {
		return false
	}

	before := d.last.Bytes()
	d.last.Add(row)
	d.bytes += d.last.Bytes() - before
	if d.last.Len()%rowfile.YieldRows == 0 {
		runtime.Gosched()
	}
	return true
}

func (d *dayBuffers) release() {
	for _, buffer := range d.days {
		d.o.buffers.Put(buffer)
	}
}

// turnTo chooses the buffer for the next rows, and returns false if there is no room for it.
func (d *dayBuffers) turnTo(where filing) bool {
	isTooMany := len(d.days) >= maxDays && d.days[where] == nil
	if isTooMany && where.byPeriod {
		return false
	}

	// A producer chooses its timestamps. Implausible ones must not each make a file and a folder.
	isImplausible := where.day <= 0 || where.day > d.now+d.o.Day.Milliseconds()
	if isTooMany || (isImplausible && !where.byPeriod) {
		where.day = floor(d.now, d.o.Day)
	}

	if d.days == nil {
		d.days = map[filing]*rowfile.Buffer{}
	}
	if d.days[where] == nil {
		d.days[where] = d.o.buffers.Take()
	}
	d.lastFiling, d.last = where, d.days[where]
	return true
}
