package recompute

import (
	"slices"
	"strconv"

	"github.com/gemello/gemello/sql/jsontext"
	"github.com/gemello/gemello/windows/reasons"
)

// maxTotals bounds the columns that a piece adds up. Rows of another producer can have any members.
const maxTotals = 64

// member is a top-level member of a row's body. Its value is JSON.
type member struct {
	name  string
	value []byte
}

func (m member) isNull() bool { return string(m.value) == "null" }

// membersOf returns the members of a body in their order. A malformed body loses its remaining members.
func membersOf(body []byte) (all []member) {
	var reader jsontext.MemberReader
	_ = reader.Read(body, func(name, value, _ []byte) { all = append(all, member{string(name), value}) })
	return all
}

// emptiedColumns returns the columns that have a value in a row, and are NULL in the row that replaces it.
func emptiedColumns(before, after []byte) (names []string) {
	old, next := membersOf(before), membersOf(after)
	has := func(members []member, name string) bool {
		return slices.ContainsFunc(members, func(m member) bool { return m.name == name })
	}
	dropsValue := slices.ContainsFunc(old, func(m member) bool { return !m.isNull() && !has(next, m.name) })

	for _, m := range next {
		if !m.isNull() {
			continue
		}

		at := slices.IndexFunc(old, func(o member) bool { return o.name == m.name })
		hadValue := at >= 0 && !old[at].isNull()
		replacesValue := at < 0 && dropsValue // an edit has renamed the column
		if hadValue || replacesValue {
			names = append(names, m.name)
		}
	}
	return names
}

// lossOfValues returns an obstacle if a careful piece would withdraw a row, or empty one of its values.
func (r *repair) lossOfValues(p *pair, device string) *obstacle {
	if !r.piece.Careful || !p.exists() || p.agrees() {
		return nil
	}

	reason := reasons.Reason{Code: reasons.WithdrawsRow}
	if p.computed != nil {
		emptied := emptiedColumns(p.written.body, p.computed.body)
		if len(emptied) == 0 {
			return nil
		}
		reason = reasons.Reason{Code: reasons.EmptiesValue, Subject: emptied[0]}
	}
	return &obstacle{cause: cause{kind: missingInput, reason: reason}, device: device}
}

// addToTotals counts a row as the table had it, and as the table has it after the piece. Either may be nil.
func (r *repair) addToTotals(t *topic, before, after *row) {
	if !r.piece.Requested {
		return
	}

	r.eachNumber(t, before, func(total *Total, n float64) { total.Before += n })
	r.eachNumber(t, after, func(total *Total, n float64) { total.After += n })
}

// eachNumber visits the numbers of a row that depend on an aggregate. The sum of a group's ID would mean nothing.
func (r *repair) eachNumber(t *topic, w *row, visit func(*Total, float64)) {
	if w == nil {
		return
	}

	position := -1
	_ = r.members.Read(w.body, func(name, value, _ []byte) { // a malformed body loses its remaining members
		position++
		isNumber := value[0] == '-' || (value[0] >= '0' && value[0] <= '9')
		if !isNumber || w.label.Plain.Has(position) {
			return
		}

		n, err := strconv.ParseFloat(string(value), 64)
		if total := r.totalOf(t, name); err == nil && total != nil {
			visit(total, n)
		}
	})
}

// totalOf returns the total of a column, or nil if there are too many.
func (r *repair) totalOf(t *topic, column []byte) *Total {
	totals := &r.outcome.Totals
	for i := range *totals {
		if total := &(*totals)[i]; total.Column == string(column) && total.Topic == t.name {
			return total
		}
	}
	if len(*totals) >= maxTotals {
		return nil
	}

	*totals = append(*totals, Total{Topic: t.name, Column: string(column)})
	return &(*totals)[len(*totals)-1]
}
