package join

import (
	"encoding/binary"
	"errors"
	"fmt"
	"strings"

	"github.com/gemello/gemello/sql"
	"github.com/gemello/gemello/windows"
	"github.com/gemello/gemello/windows/errkind"
	"github.com/gemello/gemello/windows/stage"
)

// The limits of one key.
//
// A key with n rows on each side has n² pairs. So event time is cut into periods as long as the range
// of the join, and a key may spend only so much in each period. Beyond that, the key is hot: its rows
// are not paired until the period ends, and one dead letter says so.
//
// A join of one small row with many is never cut, however many there are. If the one row comes first, each
// later row stays within its free allowance, which costs no state either. If the one row comes last,
// it makes the longest scan of the period, which is added to the limit.
//
// Why periods and not a sliding budget: a rebuild starts at some time in the past, and must cut the
// same rows. A budget that is carried along would depend on all earlier rows.
const (
	// MaxRows limits the pairs that a key emits in a period.
	MaxRows = 500_000
	// MaxComparisons limits the pairs that a key examines in a period.
	MaxComparisons = 10_000_000

	// freeRows and freeComparisons are what each input row may spend without counting.
	freeRows        = 20
	freeComparisons = 100

	// A pair counts once more for each bytesPerRow of its size, and a comparison counts once more
	// for each workPerComparison that the condition takes. The size has bytesPerColumn for
	// each name and number, because the rows are written as JSON.
	bytesPerRow       = 128
	bytesPerColumn    = 12
	workPerComparison = 256
)

// cost is measured in pairs of small rows.
type cost struct{ rows, comparisons int64 }

// usage is what a key has spent in the period that ends with the key's timer.
type usage struct {
	cost
	// longest is the most rows that one scan has visited.
	longest int64
	// hot says that the key has exceeded a limit, which has been reported.
	hot bool
}

func appendUsage(dst []byte, u *usage) []byte {
	for _, n := range [...]int64{u.rows, u.comparisons, u.longest} {
		dst = binary.BigEndian.AppendUint64(dst, uint64(n))
	}
	if u.hot {
		return append(dst, 1)
	}
	return append(dst, 0)
}

func decodeUsage(b []byte, u *usage) error {
	if len(b) != 25 || b[24] > 1 {
		return errors.New("the stored row counters of a key in the pipeline's JOIN are damaged (check the node's disk)")
	}
	number := func(i int) int64 { return int64(binary.BigEndian.Uint64(b[8*i:])) }
	*u = usage{cost{number(0), number(1)}, number(2), b[24] == 1}
	return nil
}

// meter counts what one row spends on the rows of the other side.
type meter struct {
	stage *Stage
	side  int
	row   *stage.Row
	now   windows.Tick

	before  usage // of the key, without this row
	spent   cost  // minus the allowance, so it starts below zero
	visited int64
	size    int   // of row
	weight  int64 // of the current pair
	cut     bool
	failed  bool // the condition has failed for a pair
}

func sizeOf(row *stage.Row) (size int) {
	for i := range row.Values {
		size += bytesPerColumn + sql.SizeOf(&row.Values[i])
	}
	return size
}

// periodEnd returns the last instant of the current period.
func (m *meter) periodEnd() windows.Tick {
	period := m.stage.plan.Period()
	return m.now - (m.now-windows.Origin)%period + period - 1
}

// start runs at the first comparison, because many rows have none.
func (m *meter) start() {
	m.size = sizeOf(m.row)
	weight := int64(1 + m.size/bytesPerRow)
	m.spent = cost{-freeRows * weight, -freeComparisons * weight}
	if all := m.stage.usage; all.Len() > 0 {
		if e := all.Peek(m.row.Key); e != nil && e.Timer() >= m.now {
			m.before = e.Value
		}
	}
}

// compare counts a comparison with a row of the other side, and reports whether it is allowed.
func (m *meter) compare(other *stage.Row) bool {
	if m.visited == 0 {
		m.start()
	}
	m.visited++
	m.weight = int64(1 + (m.size+sizeOf(other))/bytesPerRow)
	m.spent.comparisons += m.weight
	m.cut = m.spent.comparisons > 0 && m.before.comparisons+m.spent.comparisons > m.stage.limit.comparisons+max(m.before.longest, m.visited)
	return !m.cut
}

// mayEmit reports whether the key may emit another pair.
func (m *meter) mayEmit() bool {
	m.cut = m.before.hot || m.spent.rows > 0 && m.before.rows+m.spent.rows > m.stage.limit.rows+max(m.before.longest, m.visited)
	return !m.cut
}

// emit counts the current pair as emitted.
func (m *meter) emit() { m.spent.rows += m.weight }

// finish adds what the row has spent beyond its allowance to its key, and reports a new hot key.
func (m *meter) finish() {
	if m.spent.rows <= 0 && m.spent.comparisons <= 0 {
		return
	}
	s, u := m.stage, m.before
	if m.cut && !u.hot {
		s.alone(m.side, m.row, m.now)
		s.out.Fail(&s.joined, errkind.Other, m.report())
	}
	u.rows += max(m.spent.rows, 0)
	u.comparisons += max(m.spent.comparisons, 0)
	u.longest, u.hot = max(u.longest, m.visited), u.hot || m.cut
	e, _ := s.usage.Open(m.row.Key)
	e.Value = u
	s.usage.SetTimer(e, m.periodEnd())
}

// report returns the text of the dead letter about a hot key.
func (m *meter) report() string {
	subject := "the JOIN has no equality in ON and"
	if plan := m.stage.plan; plan.Keys > 0 {
		subject = "a hot key of the JOIN (" + strings.Join(plan.KeyNames, ", ") + ")"
	}
	return fmt.Sprintf("%s matches too many rows on both sides: it exceeds the limit of %d joined rows or %d comparisons, so its further matches are dropped until %s; "+
		"add an equality to ON, shorten the DATEDIFF range, or aggregate one side before the JOIN", subject, MaxRows, MaxComparisons, m.periodEnd()+1)
}
