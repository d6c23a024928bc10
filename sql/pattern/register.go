package pattern

import (
	"encoding/binary"
	"math"

	"github.com/gemello/gemello/sql"
	"github.com/gemello/gemello/windows"
	"github.com/gemello/gemello/windows/errkind"
	"github.com/gemello/gemello/windows/rowstore"
)

// The field of a register is empty until the register takes a row. It then holds one value, except that
// AVG has a sum and a count, and Classifier() has runs. A run is a variable and a number of rows, with
// two bytes each.
const runBytes = 4

// argument is what the current row gives to a register.
type argument struct {
	known   bool
	value   windows.Value
	encoded []byte
}

// update adds the current row, as a row of a variable, to the registers from lo to hi. It takes their
// fields from the start of old, appends the new fields to m.registers, and returns the rest of old.
func (m *matcher) update(old []byte, variable, lo, hi int) []byte {
	for i := lo; i < hi; i++ {
		var field []byte
		field, old = cutField(old)
		if of := m.plan.Registers[i].Variable; of == variable || of == sql.AnyVariable {
			field = m.updated(i, field, variable)
		}
		m.registers = appendField(m.registers, field)
	}
	return old
}

// updated returns the field of the i-th register after the current row. The result is valid until the next call.
func (m *matcher) updated(i int, field []byte, variable int) []byte {
	r := &m.plan.Registers[i]
	switch {
	case r.Kind == sql.RegisterFirst && len(field) > 0:
		return field
	case r.Kind == sql.RegisterFirst, r.Kind == sql.RegisterLast:
		return m.argument(i).encoded
	case r.Kind == sql.RegisterClassifier:
		m.field = appendToRuns(append(m.field[:0], field...), variable)
		m.used.classified = max(m.used.classified, rowsIn(m.field))
		return m.field
	}
	arg := m.argument(i)
	if arg.value.IsNull() {
		return field
	}
	old, rest := cutValue(field)
	switch r.Kind {
	case sql.RegisterMin, sql.RegisterMax:
		if old.IsNull() || windows.Outdoes(&arg.value, &old, r.Kind == sql.RegisterMax, r.AsText) {
			return arg.encoded
		}
		return field
	case sql.RegisterCount:
		m.field = appendSum(m.field[:0], old, windows.BigintOf(1))
	case sql.RegisterSum:
		m.field = appendSum(m.field[:0], old, arg.value)
	case sql.RegisterAvg:
		count, _ := cutValue(rest)
		m.field = appendSum(appendSum(m.field[:0], old, arg.value), count, windows.BigintOf(1))
	}
	if sum, _ := cutValue(m.field); math.IsInf(floatOf(sum), 0) {
		m.fail(errkind.Other, r.Text+" is NULL, because the sum is too large for a float; scale the values down")
	}
	return m.field
}

// argument evaluates the argument of the i-th register, once for each row. A value that the register
// cannot take is reported and becomes NULL.
func (m *matcher) argument(i int) *argument {
	r, arg := &m.plan.Registers[i], &m.arguments[i]
	if arg.known {
		return arg
	}

	var problem string
	var cause errkind.Kind
	v := r.Evaluate(m.env)
	switch {
	case len(m.env.Errors) > 0:
		problem = m.env.Errors[0].Error()
		cause = m.env.Errors[0].Kind
	case v.IsNull():
	case r.Kind == sql.RegisterSum, r.Kind == sql.RegisterAvg:
		if v.Kind() == windows.String {
			v, _ = windows.ParseNumber(v.Str())
		}
		if v.Kind() != windows.Bigint && v.Kind() != windows.Float {
			problem = "the value is not a number; to skip such values, write TRY_CAST(… AS float)"
		}
	case r.Kind == sql.RegisterMin, r.Kind == sql.RegisterMax:
		if v.Kind() == windows.Record || v.Kind() == windows.Array {
			problem = "a record or an array has no order; pass one of its members instead"
		} else if !r.AsText {
			m.doubts[i].Extreme(m.remarks, &v, m.row.Key)
		}
	}
	if problem != "" {
		m.fail(cause, "the argument of "+r.Text+" counts as NULL: "+problem)
		v = windows.Value{}
	}

	arg.known = true
	arg.value = v
	arg.encoded = rowstore.AppendValue(reuse(arg.encoded, len(arg.encoded)), &v)
	return arg
}

// cutValue returns the value at the start of a valid field, or NULL, and the bytes after the value.
func cutValue(field []byte) (v windows.Value, rest []byte) {
	if len(field) > 0 {
		v, rest, _ = rowstore.DecodeValue(field)
	}
	return v, rest
}

// appendSum appends sum + v, where sum may be NULL. Bigints go on as a float if their sum overflows.
func appendSum(dst []byte, sum, v windows.Value) []byte {
	switch {
	case sum.IsNull():
	case sum.Kind() == windows.Bigint && v.Kind() == windows.Bigint && (sum.Bigint()+v.Bigint() < sum.Bigint()) == (v.Bigint() < 0):
		v = windows.BigintOf(sum.Bigint() + v.Bigint())
	default:
		v = windows.FloatOf(floatOf(sum) + floatOf(v))
	}
	return rowstore.AppendValue(dst, &v)
}

func floatOf(v windows.Value) float64 {
	if v.Kind() == windows.Bigint {
		return float64(v.Bigint())
	}
	return v.Float()
}

func runAt(runs []byte) (variable, rows int) {
	return int(binary.LittleEndian.Uint16(runs)), int(binary.LittleEndian.Uint16(runs[2:]))
}

func rowsIn(runs []byte) (total int) {
	for ; len(runs) > 0; runs = runs[runBytes:] {
		_, rows := runAt(runs)
		total += rows
	}
	return total
}

// appendToRuns adds one row of a variable to runs.
func appendToRuns(runs []byte, variable int) []byte {
	rows := 1
	if last := len(runs) - runBytes; last >= 0 {
		if v, n := runAt(runs[last:]); v == variable && n < math.MaxUint16 {
			runs, rows = runs[:last], n+1
		}
	}
	return binary.LittleEndian.AppendUint16(binary.LittleEndian.AppendUint16(runs, uint16(variable)), uint16(rows))
}

// appendResults appends the value of each register that has a field in registers. Texts alias the fields.
func appendResults(dst []windows.Value, plan *sql.Match, registers []byte) []windows.Value {
	for i := 0; len(registers) > 0; i++ {
		var field []byte
		field, registers = cutField(registers)
		dst = append(dst, result(plan, plan.Registers[i].Kind, field))
	}
	return dst
}

func result(plan *sql.Match, kind sql.RegisterKind, field []byte) windows.Value {
	if kind == sql.RegisterClassifier {
		return classifier(plan, field)
	}
	v, rest := cutValue(field)
	switch {
	case kind == sql.RegisterCount && v.IsNull():
		return windows.BigintOf(0)
	case v.Kind() == windows.Float && math.IsInf(v.Float(), 0):
		return windows.Value{}
	case kind == sql.RegisterAvg && !v.IsNull():
		count, _ := cutValue(rest)
		return windows.FloatOf(floatOf(v) / floatOf(count))
	}
	return v
}

// classifier returns the name of each row's variable.
func classifier(plan *sql.Match, runs []byte) windows.Value {
	var names []windows.Value
	for ; len(runs) > 0; runs = runs[runBytes:] {
		variable, rows := runAt(runs)
		for range rows {
			names = append(names, windows.StringOf(plan.Variables[variable].Name))
		}
	}
	return windows.ArrayOf(names)
}

// validRegisters reports whether b has one well-formed field for each register of a plan.
func validRegisters(plan *sql.Match, b []byte) bool {
	for i := range plan.Registers {
		var field []byte
		if field, b = cutField(b); field == nil {
			return false
		}
		for len(field) > 0 {
			var err error
			if plan.Registers[i].Kind != sql.RegisterClassifier {
				if _, field, err = rowstore.DecodeValue(field); err != nil {
					return false
				}
			} else if len(field) < runBytes || int(binary.LittleEndian.Uint16(field)) >= len(plan.Variables) {
				return false
			} else {
				field = field[runBytes:]
			}
		}
	}
	return len(b) == 0
}
