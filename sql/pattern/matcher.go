package pattern

import (
	"bytes"
	"fmt"

	"github.com/gemello/gemello/sql"
	"github.com/gemello/gemello/windows"
	"github.com/gemello/gemello/windows/errkind"
	"github.com/gemello/gemello/windows/remark"
	"github.com/gemello/gemello/windows/rowstore"
	"github.com/gemello/gemello/windows/stage"
)

// Limits of one key. They decide which matches are dropped, so a replay needs the same values.
const (
	maxWays  = 10_000
	maxBytes = 4 << 20
	// maxClassified bounds the rows of a way with Classifier(), whose result is far larger than its runs.
	maxClassified = 100_000
	// maxWork bounds the work for one row, in units of about a nanosecond.
	maxWork = 32 << 20
	// stepWork is the work of offering a row to one place.
	stepWork = 32
)

// usage is what the attempts of a key have needed for the current row.
type usage struct{ ways, bytes, work, classified int }

func (u *usage) fits() bool {
	return u.ways <= maxWays && u.bytes <= maxBytes && u.work <= maxWork && u.classified <= maxClassified
}

// exceeded names the limit that a usage does not fit.
func (u *usage) exceeded() string {
	switch {
	case u.ways > maxWays:
		return fmt.Sprintf("%d partial matches", maxWays)
	case u.classified > maxClassified:
		return fmt.Sprintf("%d rows in Classifier()", maxClassified)
	case u.bytes > maxBytes:
		return fmt.Sprintf("%d MiB of partial matches", maxBytes>>20)
	}
	return "work for one row"
}

// A matcher advances attempts by one row. Like Pike's matcher for regular expressions, it follows all
// ways at once, in the order of preference. Two rules keep the ways few:
//
//   - When a way completes the pattern, the ways after it can never win, and are removed.
//   - Ways with the same place and the same deciding registers have the same future, so only the first
//     of them is kept. If conditions read only the current row, each place has at most one way.
//
// Why not backtracking: it would have to keep the rows, and takes exponential time for (A | B)+ C.
type matcher struct {
	plan    *sql.Match
	env     *sql.Env
	remarks remark.Reporter
	doubts  []sql.Doubt // by register
	start   []byte      // the only way of a new attempt

	// Of the current row.
	row       *stage.Row
	values    []windows.Value // its columns, and then the registers that a condition reads
	verdicts  []verdict       // by variable, for the conditions that read no register
	arguments []argument      // by register
	used      usage
	problem   string       // the first failure of an expression
	cause     errkind.Kind // of problem

	// Of the current attempt.
	turn   uint64
	visits []visit // by place
	others map[arrival]struct{}

	ways, registers, field []byte // buffers
}

type verdict struct{ known, holds bool }

// visit has the deciding registers of the first way that reached a place in a turn. Most places are
// reached only once, so this saves the use of a map.
type visit struct {
	turn     uint64
	deciding []byte
}

// arrival is a later way that reached a place.
type arrival struct {
	place    int
	deciding string
}

func newMatcher(plan *sql.Match, env *sql.Env, remarks remark.Reporter) *matcher {
	m := &matcher{
		plan: plan, env: env, remarks: remarks, start: appendWay(nil, way{registers: make([]byte, len(plan.Registers))}),
		values: make([]windows.Value, plan.Columns+plan.Deciding), verdicts: make([]verdict, len(plan.Variables)),
		arguments: make([]argument, len(plan.Registers)), visits: make([]visit, len(plan.Places)),
	}
	for _, r := range plan.Registers {
		m.doubts = append(m.doubts, sql.Doubt{Kind: remark.MixedText, Text: r.Text})
	}
	return m
}

// begin makes a row the current row. It returns the attempt that starts there, and whether that attempt
// fits the limits. If no match can start at the row, the attempt has only its time.
func (m *matcher) begin(row *stage.Row) (a attempt, fits bool) {
	m.row, m.used, m.problem = row, usage{}, ""
	copy(m.values, row.Values)
	clear(m.verdicts)
	for i := range m.arguments {
		m.arguments[i].known = false
	}
	m.env.SetRow(m.values, row.Time, row.RecordKey)
	m.env.RowID, m.env.RowOrigin, m.env.RowOffset = row.ID, row.Origin, row.Offset

	a.start = row.Time
	if m.follow(&a, m.start); !a.decided() || a.matched() {
		first := *row
		first.Key, first.Values = nil, row.Values[:m.plan.Keys]
		m.field = rowstore.AppendRow(m.field[:0], &first)
		a.first = bytes.Clone(m.field)
	}
	return a, m.count(&a)
}

// advance gives the current row to an attempt, and reports whether the key still fits the limits. If
// not, the attempt is incomplete and must be dropped.
func (m *matcher) advance(a *attempt) bool {
	m.follow(a, a.ways)
	return m.count(a)
}

// count adds the bytes of an attempt that follow has not counted, and reports whether the key fits.
func (m *matcher) count(a *attempt) bool {
	m.used.bytes += len(a.first) + len(a.match)
	return m.used.fits()
}

// follow replaces the ways of an attempt with those that the current row makes of ways.
func (m *matcher) follow(a *attempt, ways []byte) {
	m.turn++
	m.ways, m.others = m.ways[:0], nil
	for len(ways) > 0 {
		var from way
		from, ways = cutWay(ways)
		for _, next := range m.plan.Places[from.place].Next {
			if !m.used.fits() {
				return
			}
			if !m.step(from.registers, next) {
				continue
			}
			place, to := &m.plan.Places[next], way{next, m.registers}
			if len(place.Next) > 0 {
				m.ways = appendWay(m.ways, to)
				m.used.ways++
				m.used.bytes += len(to.registers)
			}
			if place.Final {
				a.match, ways = appendWay(reuse(a.match, len(to.registers)), to), nil
				break
			}
		}
	}
	a.ways = append(reuse(a.ways, len(m.ways)), m.ways...)
}

// reuse empties a buffer that will get about size bytes. It gives up a buffer that is far larger,
// because the limits count only the bytes in use.
func reuse(b []byte, size int) []byte {
	if cap(b) > 4*size+64 {
		return nil
	}
	return b[:0]
}

// step offers the current row to a place. It reports whether that gives a new way, and leaves the
// registers of that way in m.registers.
func (m *matcher) step(registers []byte, place int) bool {
	m.used.work += stepWork
	variable := m.plan.Places[place].Variable
	v := &m.plan.Variables[variable]
	if v.Condition != nil && !v.Remembers {
		if !m.verdicts[variable].known {
			m.verdicts[variable] = verdict{true, m.holds(v)}
		}
		if !m.verdicts[variable].holds {
			return false
		}
	}
	m.registers = m.registers[:0]
	registers = m.update(registers, variable, 0, m.plan.Deciding)
	if m.used.work += len(m.registers); !m.firstAt(place, m.registers) {
		return false
	}
	if v.Remembers {
		appendResults(m.values[:m.plan.Columns], m.plan, m.registers)
		if !m.holds(v) {
			return false
		}
	}
	m.update(registers, variable, m.plan.Deciding, len(m.plan.Registers))
	return true
}

// firstAt reports whether no earlier way of this turn has reached a place with the same deciding registers.
func (m *matcher) firstAt(place int, deciding []byte) bool {
	v := &m.visits[place]
	if v.turn != m.turn {
		v.turn, v.deciding = m.turn, append(reuse(v.deciding, len(deciding)), deciding...)
		return true
	}
	if bytes.Equal(v.deciding, deciding) {
		return false
	}
	if m.others == nil {
		m.others = map[arrival]struct{}{}
	}
	before := len(m.others)
	m.others[arrival{place, string(deciding)}] = struct{}{}
	return len(m.others) > before
}

// holds evaluates the condition of a variable.
func (m *matcher) holds(v *sql.MatchVariable) bool {
	holds, work := v.Holds(m.env)
	if m.used.work += work; len(m.env.Errors) > 0 {
		first := &m.env.Errors[0]
		m.fail(first.Kind, "the condition of "+v.Name+" failed and counts as false: "+first.Error())
	}
	return holds
}

// fail notes a problem with the current row. Only the first problem becomes a dead letter.
func (m *matcher) fail(cause errkind.Kind, text string) {
	if m.problem == "" {
		m.problem = text
		m.cause = cause
	}
	m.env.Errors = m.env.Errors[:0]
}
