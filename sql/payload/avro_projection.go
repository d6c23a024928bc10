package payload

import (
	"bytes"
	"encoding/binary"
	"math"
	"slices"
	"strconv"
	"strings"
	"unicode/utf8"
	"unsafe"

	"github.com/gemello/gemello/sql/jsontext"
	"github.com/gemello/gemello/windows"
)

// The fields for which a projection writes no JSON would take less than half of jsontext.MaxPayload, because their
// names and numbers have at most maxUnwritten bytes, and the payload has at most maxProjected bytes.
const (
	maxUnwritten = 128 << 10
	maxProjected = 32 << 10
	// keptPlans limits the schemas for which a decoder remembers its plans.
	keptPlans = 64
)

// projection takes the values that queries read directly from an Avro record. Writing JSON and scanning it
// again would cost a third more than a pipeline over JSON. It applies if the queries read only top-level
// fields, and no record, map or array.
//
// Whether a record can be read must not depend on the queries, because a replay may run without some of
// them. So all other values are still checked, and a record with a fault, or near the limit of its size, is
// converted to JSON after all.
type projection struct {
	names   []string // of the wanted fields; nil: the projection does not apply
	members []windows.Value
	plans   map[*avroType][]int

	last *avroType // saves the lookup in plans for most records
	plan []int     // for each field, its index in members, or -1; nil: the record is converted
}

// Project lets the decoder return the values at some paths as Batch.Members, in place of an event's JSON.
func (d *Decoder) Project(paths [][]string) {
	d.projection = projection{}
	if slices.ContainsFunc(paths, func(path []string) bool { return len(path) != 1 || !isASCII(path[0]) }) {
		return
	}
	d.projection = projection{names: append([]string{}, slices.Concat(paths...)...), members: make([]windows.Value, len(paths))}
}

func isASCII(name string) bool {
	return strings.IndexFunc(name, func(r rune) bool { return r >= utf8.RuneSelf }) < 0
}

// readAvro returns the one event of a payload that is a value of a schema.
func (d *Decoder) readAvro(t *avroType, data []byte) (Batch, *Error) {
	p := &d.projection
	if p.names != nil && t != p.last {
		p.last, p.plan = t, p.planOf(t)
	}
	if p.plan != nil && len(data) <= maxProjected {
		if p.read(t, data, &d.out) {
			return Batch{Members: p.members, Remarks: d.out.remarks}, nil
		}
		d.out.reset(d.out.maxEvents, d.out.maxSize)
	}
	return d.converted(convertAvro(t, data, &d.out))
}

// read fills in the members, and reports whether they stand for the record.
func (p *projection) read(t *avroType, data []byte, out *converted) bool {
	r := newAvroReader(data, out)
	clear(p.members)
	r.values--
	for i := 0; i < len(p.plan) && r.err == nil; i++ {
		var unwanted windows.Value
		to := &unwanted
		if p.plan[i] >= 0 {
			to = &p.members[p.plan[i]]
		}
		r.name = t.fields[i].name
		if !r.member(t.fields[i].avroType, to) && p.plan[i] >= 0 {
			return false
		}
	}
	return r.err == nil && r.values >= 0 && r.at == len(data) && len(out.text) <= jsontext.MaxPayload/2
}

// planOf returns the plan for a schema.
func (p *projection) planOf(t *avroType) []int {
	plan, known := p.plans[t]
	if known || t.kind != avroRecord || t.logical != avroPlain {
		return plan
	}
	plan = slices.Repeat([]int{-1}, len(t.fields))
	unwritten, usable := 0, true
	for i, f := range t.fields {
		unwritten, usable = unwritten+len(f.prefix)+len("-1.2345678901234567e-308"), usable && isASCII(f.name)
		for at, name := range p.names {
			if strings.EqualFold(name, f.name) {
				// The scanner knows the rules for names that differ only in case.
				usable, plan[i] = usable && plan[i] < 0 && !slices.Contains(plan, at), at
			}
		}
	}
	if !usable || unwritten > maxUnwritten {
		plan = nil
	}
	if p.plans == nil || len(p.plans) == keptPlans {
		p.plans = map[*avroType][]int{}
	}
	p.plans[t] = plan
	return plan
}

// member reads the value of a top-level field as a scanner would read its JSON, and reports whether that
// was possible. It checks the value as [avroReader.value] does.
func (r *avroReader) member(t *avroType, to *windows.Value) bool {
	if t.kind == avroUnion {
		i, ok := r.choice(len(t.members))
		if r.values--; !ok {
			return false
		}
		t = t.members[i]
	}
	switch plain := t.logical == avroPlain; {
	case t.kind == avroNull:
	case plain && (t.kind == avroInt || t.kind == avroLong):
		*to = windows.BigintOf(r.integer(t))
	case plain && t.kind == avroDouble:
		if b := r.take(8); b != nil {
			if f := math.Float64frombits(binary.LittleEndian.Uint64(b)); !math.IsNaN(f) && !math.IsInf(f, 0) {
				*to = windows.FloatOf(f)
			}
		}
	case plain && t.kind == avroString:
		b := r.take(r.long())
		if *to = windows.StringOf(viewOf(b)); !utf8.Valid(b) {
			r.fail("a string is not valid UTF-8")
		}
	default:
		from := len(r.out.text)
		r.value(t, 2)
		return r.err == nil && parseScalar(r.out.text[from:], to)
	}
	r.values--
	return true
}

// parseScalar reads the JSON of a Boolean, a number, NULL, or a string without escapes.
func parseScalar(text []byte, to *windows.Value) bool {
	switch text[0] {
	case '{', '[':
		return false
	case '"':
		*to = windows.StringOf(viewOf(text[1 : len(text)-1]))
		return bytes.IndexByte(text, '\\') < 0
	case 't', 'f':
		*to = windows.BitOf(text[0] == 't')
	case 'n':
	default:
		if !bytes.ContainsAny(text, ".e") {
			n, err := strconv.ParseInt(viewOf(text), 10, 64)
			*to = windows.BigintOf(n)
			return err == nil
		}
		f, err := strconv.ParseFloat(viewOf(text), 64)
		*to = windows.FloatOf(f)
		return err == nil
	}
	return true
}

// viewOf returns bytes as a string that is valid as long as the bytes stay the same.
func viewOf(b []byte) string { return unsafe.String(unsafe.SliceData(b), len(b)) }
