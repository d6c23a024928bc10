package payload

import (
	"encoding/binary"
	"fmt"
	"time"

	"github.com/gemello/gemello/windows"
	"github.com/gemello/gemello/windows/remark"
)

const secondsPerDay = 24 * 60 * 60

// logical appends a value that has a logical type.
func (r *avroReader) logical(t *avroType) {
	switch t.logical {
	case avroDate:
		r.instant(r.integer(t)*secondsPerDay, 1)
	case avroTimestamp:
		r.instant(r.integer(t), t.perSecond)
	case avroTimeOfDay:
		n := r.integer(t)
		if n < 0 || n >= secondsPerDay*t.perSecond {
			r.noTime()
			return
		}
		clock := time.Unix(0, n*(1e9/t.perSecond)).UTC()
		r.out.text = clock.AppendFormat(r.out.text, `"15:04:05.999999"`)
	case avroDecimal:
		r.decimal(r.bytes(t), int64(t.scale), t.scale <= 0)
	case avroVariableDecimal:
		scale := r.long()
		r.decimal(r.take(r.long()), scale, false)
	case avroBigDecimal:
		inner := avroReader{data: r.bytes(t)}
		digits := inner.take(inner.long())
		if scale := inner.long(); inner.err == nil {
			r.decimal(digits, scale, false)
		} else {
			r.fail("a big-decimal is truncated")
		}
	case avroUUID:
		if b := r.bytes(t); b != nil {
			r.out.text = fmt.Appendf(r.out.text, `"%x-%x-%x-%x-%x"`, b[:4], b[4:6], b[6:8], b[8:10], b[10:])
		}
	default:
		if b, order := r.bytes(t), binary.LittleEndian; b != nil {
			r.out.text = fmt.Appendf(r.out.text, `{"months":%d,"days":%d,"milliseconds":%d}`, order.Uint32(b), order.Uint32(b[4:]), order.Uint32(b[8:]))
		}
	}
}

func (r *avroReader) instant(n, perSecond int64) {
	tick, ok := tickOf(n, perSecond)
	if !ok {
		r.noTime()
		return
	}
	r.out.text = appendTick(r.out.text, tick)
}

// noTime appends NULL for a time that is out of range. Databases use such times for infinity, and the
// record's other fields are still valid.
func (r *avroReader) noTime() {
	r.out.note(remark.OutOfRange, r.name)
	r.put("null")
}

func (r *avroReader) decimal(digits []byte, scale int64, noFraction bool) {
	if problem := r.out.addDecimal(digits, scale, noFraction, r.name); problem != "" {
		r.fail("%s", problem)
	}
}

// appendTick appends the text of Tick.String as a JSON string. Package time is several times faster
// for the layout RFC3339 than for a layout with seven digits of a second.
func appendTick(dst []byte, t windows.Tick) []byte {
	at := t.Time().UTC()
	dst = at.AppendFormat(append(dst, '"'), time.RFC3339)
	dst = append(dst[:len(dst)-1], `.0000000Z"`...)
	for i, fraction := len(dst)-3, at.Nanosecond()/100; fraction > 0; i, fraction = i-1, fraction/10 {
		dst[i] += byte(fraction % 10)
	}
	return dst
}
