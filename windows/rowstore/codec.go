package rowstore

import (
	"encoding/binary"
	"errors"
	"math"
	"slices"
	"unsafe"

	"github.com/gemello/gemello/windows"
	"github.com/gemello/gemello/windows/stage"
)

// ErrRow is the error of the decoders: the bytes are not a row or a list of values.
var ErrRow = errors.New("a row that the pipeline has stored for a window, join or analytic function is damaged (check the node's disk)")

// The tags of values. They are stored, so they must never be renumbered.
const (
	tagNull = iota
	tagFalse
	tagTrue
	tagBigint
	tagFloat
	tagDatetime
	tagString
	tagRecord
	tagArray
)

const (
	// maxDepth bounds the recursion of the decoder. It is far above what a query can build.
	maxDepth = 1000
	// maxPrealloc bounds the elements that the decoder allocates before it has read them.
	maxPrealloc = 32
)

// AppendRow appends the encoding of r to dst. The encoding keeps the exact type of every value.
func AppendRow(dst []byte, r *stage.Row) []byte {
	return appendBody(binary.LittleEndian.AppendUint64(dst, uint64(r.Time)), r)
}

// DecodeRow decodes the row at the start of b into r, and returns the bytes that follow the row.
// The keys and texts of r alias b, and the array of r.Values is reused.
func DecodeRow(b []byte, r *stage.Row) (rest []byte, err error) { return DecodePooledRow(b, r, nil) }

// DecodePooledRow is like DecodeRow, but resets a pool and takes the row's records from that pool.
func DecodePooledRow(b []byte, r *stage.Row, objects *windows.ObjectPool) (rest []byte, err error) {
	if len(b) < 8 {
		return nil, ErrRow
	}
	r.Time = windows.Tick(binary.LittleEndian.Uint64(b))
	return decodeBody(b[8:], r, objects)
}

// appendBody appends a row without its time. The key comes first, so that it can be compared
// without decoding the rest.
func appendBody(dst []byte, r *stage.Row) []byte {
	dst = append(appendUvarint(dst, uint64(len(r.Key))), r.Key...)
	dst = appendUvarint(dst, uint64(r.KeyFloats.Bits()))
	dst = appendUvarint(dst, uint64(uint32(r.Origin)))
	dst = appendUvarint(dst, uint64(r.Offset))
	dst = binary.LittleEndian.AppendUint64(dst, r.ID)
	if r.RecordKey == nil { // Kafka tells a missing key from an empty key
		dst = append(dst, 0)
	} else {
		dst = append(appendUvarint(dst, uint64(len(r.RecordKey))+1), r.RecordKey...)
	}
	return AppendValues(dst, r.Values)
}

func decodeBody(b []byte, r *stage.Row, objects *windows.ObjectPool) (rest []byte, err error) {
	objects.Reset()
	d := decoder{b: b, objects: objects}
	r.Key = d.bytes(d.uvarint())
	r.KeyFloats = windows.KeyFloatsOf(uint32(d.uvarint()))
	r.Origin = int32(d.uvarint())
	r.Offset = int64(d.uvarint())
	r.ID = d.fixed()
	if n := d.uvarint(); n > 0 {
		r.RecordKey = d.bytes(n - 1)
	} else {
		r.RecordKey = nil
	}
	r.Values = d.values(r.Values[:0], 0)
	return d.rest()
}

// Encoded is a row as a container stores it. It can move to another container without being decoded.
type Encoded struct {
	time windows.Tick
	body []byte
}

// Key returns the row's key.
func (e Encoded) Key() []byte { return keyOfBody(e.body) }

// keyOfBody returns the key of a row that appendBody has encoded.
func keyOfBody(b []byte) []byte {
	d := decoder{b: b}
	return d.bytes(d.uvarint())
}

// AppendValues appends the number of values and then the values to dst.
func AppendValues(dst []byte, values []windows.Value) []byte {
	dst = appendUvarint(dst, uint64(len(values)))
	for i := range values {
		dst = AppendValue(dst, &values[i])
	}
	return dst
}

// AppendValue appends one value to dst.
func AppendValue(dst []byte, v *windows.Value) []byte {
	switch v.Kind() {
	case windows.Bigint:
		return appendLongUvarint(append(dst, tagBigint), uint64(v.Bigint()<<1^v.Bigint()>>63))
	case windows.Float:
		return binary.LittleEndian.AppendUint64(append(dst, tagFloat), math.Float64bits(v.Float()))
	case windows.Datetime:
		return binary.LittleEndian.AppendUint64(append(dst, tagDatetime), uint64(v.Datetime()))
	case windows.String:
		return appendText(append(dst, tagString), v.Str())
	case windows.Bit:
		if v.Bit() {
			return append(dst, tagTrue)
		}
		return append(dst, tagFalse)
	case windows.Record:
		var fields []windows.Field
		if o := v.Record(); o != nil {
			fields = o.Fields
		}
		dst = appendUvarint(append(dst, tagRecord), uint64(len(fields)))
		for i := range fields {
			dst = AppendValue(appendText(dst, fields[i].Name), &fields[i].Value)
		}
		return dst
	case windows.Array:
		return AppendValues(append(dst, tagArray), v.Array())
	}
	return append(dst, tagNull)
}

// DecodeValue decodes the value at the start of b, and returns it and the bytes that follow it.
// Texts alias b.
func DecodeValue(b []byte) (v windows.Value, rest []byte, err error) {
	d := decoder{b: b}
	d.value(&v, 0)
	rest, err = d.rest()
	return v, rest, err
}

// DecodeInto decodes what calls of [AppendValue] have written to b, into some places of values. Texts alias b.
func DecodeInto(values []windows.Value, places []int, b []byte) error {
	d := decoder{b: b}
	for _, i := range places {
		d.value(&values[i], 0)
	}

	_, err := d.rest()
	return err
}

func appendText(dst []byte, s string) []byte {
	return append(appendUvarint(dst, uint64(len(s))), s...)
}

// decoder reads from b. After the first failure, every read returns zero.
type decoder struct {
	b       []byte
	at      int
	failed  bool
	objects *windows.ObjectPool
}

func (d *decoder) fail() { d.at, d.failed = len(d.b), true }

func (d *decoder) rest() ([]byte, error) {
	if d.failed {
		return nil, ErrRow
	}
	return d.b[d.at:], nil
}

func (d *decoder) uvarint() uint64 {
	if d.at < len(d.b) && d.b[d.at] < 0x80 {
		d.at++
		return uint64(d.b[d.at-1])
	}
	if d.at+8 <= len(d.b) {
		if n, size := uvarintOfWord(binary.LittleEndian.Uint64(d.b[d.at:])); size <= 8 {
			d.at += size
			return n
		}
	}
	n, size := binary.Uvarint(d.b[d.at:])
	if size <= 0 {
		d.fail()
		return 0
	}
	d.at += size
	return n
}

func (d *decoder) fixed() uint64 {
	if len(d.b)-d.at < 8 {
		d.fail()
		return 0
	}
	d.at += 8
	return binary.LittleEndian.Uint64(d.b[d.at-8:])
}

func (d *decoder) bytes(n uint64) []byte {
	if n > uint64(len(d.b)-d.at) {
		d.fail()
		return nil
	}
	from := d.at
	d.at += int(n)
	return d.b[from:d.at:d.at]
}

func (d *decoder) text() string {
	b := d.bytes(d.uvarint())
	return unsafe.String(unsafe.SliceData(b), len(b))
}

func (d *decoder) values(dst []windows.Value, depth int) []windows.Value {
	for n := d.uvarint(); n > 0 && !d.failed; n-- {
		if len(dst) == cap(dst) {
			dst = slices.Grow(dst, int(min(n, maxPrealloc)))
		}
		dst = dst[:len(dst)+1]
		d.value(&dst[len(dst)-1], depth)
	}
	return dst
}

// value decodes into v, because copying a returned Value would take as long as decoding it.
func (d *decoder) value(v *windows.Value, depth int) {
	if d.at == len(d.b) || depth > maxDepth {
		d.fail()
		return
	}
	d.at++
	switch tag := d.b[d.at-1]; tag {
	case tagNull:
		*v = windows.Value{}
	case tagFalse, tagTrue:
		*v = windows.BitOf(tag == tagTrue)
	case tagBigint:
		n := d.uvarint()
		*v = windows.BigintOf(int64(n>>1) ^ -int64(n&1))
	case tagFloat:
		*v = windows.FloatOf(math.Float64frombits(d.fixed()))
	case tagDatetime:
		*v = windows.DatetimeOf(windows.Tick(d.fixed()))
	case tagString:
		*v = windows.StringOf(d.text())
	case tagRecord:
		n := d.uvarint()
		o := d.objects.New(int(min(n, maxPrealloc)))
		for ; n > 0 && !d.failed; n-- {
			o.Fields = append(o.Fields, windows.Field{Name: d.text()})
			d.value(&o.Fields[len(o.Fields)-1].Value, depth+1)
		}
		*v = windows.RecordOf(o)
	case tagArray:
		*v = windows.ArrayOf(d.values([]windows.Value{}, depth+1))
	default:
		d.fail()
	}
}

// decode decodes a row from a container's block, and reports whether the container is still sound.
func (s *space) decode(t windows.Tick, body []byte, r *stage.Row) bool {
	r.Time = t
	if rest, err := decodeBody(body, r, s.objects); err != nil || len(rest) > 0 {
		s.fail("read the pipeline's state", damaged("a row is malformed"))
	}
	return s.err == nil
}
