package vectors

import (
	"github.com/gemello/gemello/persistence/history"
	"github.com/gemello/gemello/windows"
)

// grouper is the part of a [Leaf] that gives the runs of its classes to their groups.
type grouper struct {
	pending []windows.Run // by class; those that have not been added
	groups  []int32       // by class; noGroup until the class is first used
	lasting lastingClasses
	tuple   []byte

	withFloats []int32 // the classes that have given their groups [windows.KeyFloats]
	isOneClass bool    // the passing rows of the current page are known to have one group
}

const noGroup = -1

// ForgetGroups must be called when the groups have been flushed.
func (l *Leaf) ForgetGroups() {
	fill(l.groups, noGroup)
	l.withFloats = l.withFloats[:0]
}

// KeepGroups must be called when the groups have lost their records, but kept their numbers. They have also lost their
// [windows.KeyFloats], so a class that has those must find its group again.
func (l *Leaf) KeepGroups() {
	for _, class := range l.withFloats {
		l.groups[class] = noGroup
	}
	l.withFloats = l.withFloats[:0]
}

// Add aggregates the remaining rows before a single row, and skips that row.
func (l *Leaf) Add(single int) error {
	before, add := int32(single), (*Leaf).addRuns
	if l.take != nil {
		add = (*Leaf).takeRun
	}
	for len(l.pending) > 0 && l.pending[0].From < before {
		if err := add(l, before); err != nil {
			return err
		}
	}
	for i := range l.args {
		if a := &l.args[i]; a.firstNumber < single {
			a.firstNumber = history.MaxPageRows
			l.host.SawNumber(i)
		}
	}
	if len(l.pending) > 0 && l.pending[0].From == before {
		l.pending[0].From++
		if l.pending[0].To == before+1 {
			l.pending = l.pending[1:]
		}
	}
	return nil
}

// addRuns gives the host the rows before a row, as far as the host has room. It replaces the classes of the runs
// with their groups in place, and puts back the rest of a run that it has to cut.
func (l *Leaf) addRuns(before int32) (err error) {
	runs, groups, room := l.pending, l.groups, int32(l.host.Room())
	var rest windows.Run
	n, records := 0, int32(0)
	for ; n < len(runs) && runs[n].From < before && records < room; n++ {
		known := placeKnownRows(runs[n:min(len(runs), n+int(room-records))], groups, before)
		if known > 0 {
			n += known - 1
			records += int32(known)
			continue
		}

		r := &runs[n]
		if groups[r.Group] == noGroup {
			groups[r.Group], err = l.findGroup(r.Group, r.From)
			if err != nil {
				return err
			}
			room = max(int32(l.host.Room()), records+1) // a new group must get its record
		}
		if r.To > before || r.To-r.From > room-records {
			rest = windows.Run{Group: r.Group, From: min(before, r.From+room-records), To: r.To}
			r.To = rest.From
		}
		r.Group = groups[r.Group]
		records += r.To - r.From
	}
	err = l.host.Add(runs[:n], int(records), l.numbers)
	if rest.From < rest.To {
		n--
		runs[n] = rest
	}
	l.pending = runs[n:]
	return err
}

// placeKnownRows is addRuns for the first runs that are one row with a known group. It returns their number.
func placeKnownRows(runs []windows.Run, groups []int32, before int32) int {
	for i := range runs {
		r := &runs[i]
		group := groups[r.Group]
		if group == noGroup || r.To != r.From+1 || r.To > before {
			return i
		}
		r.Group = group
	}
	return len(runs)
}

func (l *Leaf) findGroup(class, row int32) (int32, error) {
	var floats windows.KeyFloats
	l.tuple = l.tuple[:0]
	for _, key := range l.keyValues {
		v := key.at(int(row))
		floats.Note(&v)
		l.tuple = windows.AppendTuple(l.tuple, v)
	}

	if floats.Any() {
		l.withFloats = append(l.withFloats, class)
	}
	return l.host.Find(l.slicer.start(row), l.tuple, floats)
}
