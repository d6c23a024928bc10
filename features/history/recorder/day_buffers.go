package recorder

import (
	"runtime"

	"github.com/gemello/gemello/features/history/deletions"
	"github.com/gemello/gemello/features/history/rowfile"
	"github.com/gemello/gemello/persistence/history"
)

// maxDays limits the files of one copy. Only a producer's own timestamps reach it.
const maxDays = 400

// dayBuffers collects the rows of one copy by day.
type dayBuffers struct {
	o     *Options
	now   int64
	days  map[int64]*rowfile.Buffer
	bytes int64
	// deleted has the deletions whose rows are left out.
	deleted deletions.Set

	lastDay int64
	last    *rowfile.Buffer // that of lastDay; nil before the first row
	faulted bool
}

func (d *dayBuffers) add(row *history.Row) {
	if d.deleted.Hides(row.Key, row.Time, 0) {
		return
	}
	if d.o.Fault != NoFault && !d.faulted {
		if d.faulted = true; d.o.Fault == LoseRecord {
			return
		}
		d.add(row)
	}
	if day := floor(row.Time, d.o.Day); d.last == nil || day != d.lastDay {
		d.turnTo(day)
	}
	before := d.last.Bytes()
	d.last.Add(row)
	d.bytes += d.last.Bytes() - before
	if d.last.Len()%rowfile.YieldRows == 0 {
		runtime.Gosched()
	}
}

func (d *dayBuffers) release() {
	for _, buffer := range d.days {
		d.o.buffers.Put(buffer)
	}
}

func (d *dayBuffers) turnTo(day int64) {
	// A producer chooses its timestamps. Implausible ones must not each make a file and a folder.
	if day <= 0 || day > d.now+d.o.Day.Milliseconds() || len(d.days) >= maxDays && d.days[day] == nil {
		day = floor(d.now, d.o.Day)
	}
	if d.days == nil {
		d.days = map[int64]*rowfile.Buffer{}
	}
	if d.days[day] == nil {
		d.days[day] = d.o.buffers.Take()
	}
	d.lastDay, d.last = day, d.days[day]
}
