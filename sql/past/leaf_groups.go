package past

import (
	"encoding/binary"

	"github.com/gemello/gemello/sql"
	"github.com/gemello/gemello/sql/past/vectors"
	"github.com/gemello/gemello/windows"
)

// groupTime is the time of all records in an operator that has only one window, as that of a total has.
const groupTime windows.Tick = 1

// checkEvery is the value of leaf.unchecked at which the size is checked.
const checkEvery = 8 << 10

// openGroups makes sure that the leaf has an operator.
func (l *leaf) openGroups() (err error) {
	if l.groups == nil {
		l.groups, err = windows.New(windows.Options{Window: windows.Window{Size: 1, Hop: 1}, Aggregates: l.q.Aggregates, Partials: true, Finite: l.w.run.o.replay == nil})
		if err == nil && l.plan != nil {
			l.groups.KeepWide()
		}
	}
	return err
}

// aggregate adds the current row to its group.
func (l *leaf) aggregate() error {
	w, q, env := l.w, l.q, l.env
	key := w.key[:0]
	if !q.Total {
		if t := env.Timestamp; t <= l.lo || t > l.hi {
			l.lo, l.hi = q.Window.Slice(t)
		}
		key = appendTime(key, l.lo+1)
	}
	w.key, l.values = q.AppendKey(key, env), q.AppendArgs(l.values[:0], env)
	if l.failed() {
		return nil
	}
	if err := l.openGroups(); err != nil {
		return err
	}
	var out windows.Outcome
	before := l.groups.OpenKeys()
	if env.KeyFloats.Any() {
		out = l.groups.AddFloats(nil, 0, groupTime, w.key, env.KeyFloats, l.values)
	} else {
		out = l.groups.Add(0, groupTime, w.key, l.values)
	}
	if out.Refused != 0 {
		w.reject(q.RefusedValue(out.Refused, l.values))
	}
	// A flush affects the last digits of sums. So a row that vector loops could also take counts only as it
	// would there: as a record, and if it begins a group.
	if l.plan == nil || l.groups.OpenKeys() > before {
		l.unchecked += l.groupBytes(w.key)
	}
	for i := range l.values {
		switch v := &l.values[i]; {
		case l.plan != nil && (l.plan.Args[i].Counted || sql.SizeOf(v) <= vectors.MaxValue):
		case v.Kind() >= windows.Record:
			l.unchecked += checkEvery
		default:
			l.unchecked += len(v.Str())
		}
	}
	return l.flushIfFull(1)
}

// reusesGroups reports whether the leaf keeps its emptied groups for the next part.
//
// Which parts a worker has scanned before is chance, and must not decide when the groups are flushed. So neither the
// size of the groups nor the time of its check may depend on the groups that are kept.
func (l *leaf) reusesGroups() bool { return l.plan != nil && l.q.Total }

// groupBytes returns what a new group adds to leaf.unchecked.
func (l *leaf) groupBytes(key []byte) int {
	if l.reusesGroups() && len(key) <= windows.MaxKeptKey { // leaf.checkRecords bounds such groups
		return 0
	}
	return 64 + len(key)
}

// Room implements vectors.Host. It returns the number of records after which the size of the groups is checked.
func (l *leaf) Room() int {
	if l.unchecked >= checkEvery {
		return 1
	}
	return l.checkRecords - l.uncheckedRecords
}

// flushIfFull follows the addition of some records.
func (l *leaf) flushIfFull(records int) error {
	if records < l.Room() {
		l.uncheckedRecords += records
		return nil
	}
	l.unchecked, l.uncheckedRecords = 0, 0
	if !l.isFull() {
		return nil
	}
	return l.Flush()
}

func (l *leaf) isFull() bool {
	limit := l.maxBytes * 2 / 3 // sorting the groups takes memory too
	if l.reusesGroups() {
		return l.groups.Fills(limit)
	}
	return l.groups.StateBytes() >= limit
}

// Find implements vectors.Host.
func (l *leaf) Find(after windows.Tick, tuple []byte, floats windows.KeyFloats) (group int32, err error) {
	if err := l.openGroups(); err != nil {
		return 0, err
	}
	w := l.w
	if w.key = w.key[:0]; !l.q.Total {
		w.key = appendTime(w.key, after+1)
	}
	w.key = append(w.key, tuple...)
	group, isNew := l.groups.Group(groupTime, w.key, floats)
	if isNew {
		l.unchecked += l.groupBytes(w.key)
	}
	return group, nil
}

// Add implements vectors.Host.
func (l *leaf) Add(runs []windows.Run, records int, args []windows.Numbers) error {
	l.groups.AddRuns(runs, args)
	return l.flushIfFull(records)
}

// SawNumber implements vectors.Host.
func (l *leaf) SawNumber(arg int) { l.q.ConfirmNumber(l.env, arg) }

// Flush turns the groups into a run of partial aggregates.
func (l *leaf) Flush() error {
	w, groups := l.w, l.groups
	if groups == nil || groups.IsEmpty() {
		l.dropGroups()
		return nil
	}

	if l.q.Total && groups.FitsBatches() {
		err := l.writeBatches(groups)
		if l.reusesGroups() {
			groups.EmptyGroups(l.maxBytes / 3)
		}
		l.dropGroups()
		return err
	}

	l.dropGroups()
	groups.SkipEmptyGroups()
	return w.input.write(func(add func(key, value []byte) error) error {
		return groups.Fire(groupTime+1, func(r *windows.Result) error {
			group := r.Key
			if l.q.Total { // its partials need not wait for any watermark
				w.key = appendTime(w.key[:0], windows.Unset)
			} else {
				w.key, group = append(w.key[:0], group[:timeBytes]...), group[timeBytes:]
			}
			w.key = binary.BigEndian.AppendUint16(w.key, l.index)
			w.text = append(appendField(w.text[:0], group), r.Partial...)
			return add(w.key, w.text)
		})
	})
}

// writeBatches is Flush for the groups of a total, which need no order. Each entry has many of them.
func (l *leaf) writeBatches(groups *windows.Operator) error {
	w := l.w
	w.key = binary.BigEndian.AppendUint16(appendTime(w.key[:0], windows.Unset), l.index)

	return w.input.write(func(add func(key, value []byte) error) error {
		return groups.Batches(func(batch []byte) error {
			w.text = append(appendField(w.text[:0], nil), batch...)
			return add(w.key, w.text)
		})
	})
}

// dropGroups frees the groups, unless they have been emptied.
func (l *leaf) dropGroups() {
	l.unchecked, l.uncheckedRecords = 0, 0

	isKept := l.groups != nil && l.groups.IsEmpty()
	if !isKept {
		l.groups = nil
	}

	switch {
	case l.vectors == nil:
	case isKept:
		l.vectors.KeepGroups()
	default:
		l.vectors.ForgetGroups()
	}
}
