package codec

// Descriptors of what this package reads and writes as structs.
const (
	descOpen           = 0x10
	descBegin          = 0x11
	descAttach         = 0x12
	descFlow           = 0x13
	descTransfer       = 0x14
	descDisposition    = 0x15
	descDetach         = 0x16
	descEnd            = 0x17
	descClose          = 0x18
	descError          = 0x1d
	descReceived       = 0x23
	descAccepted       = 0x24
	descRejected       = 0x25
	descReleased       = 0x26
	descModified       = 0x27
	descSource         = 0x28
	descTarget         = 0x29
	descSASLMechanisms = 0x40
	descSASLInit       = 0x41
	descSASLChallenge  = 0x42
	descSASLResponse   = 0x43
	descSASLOutcome    = 0x44
)

// names are the symbols that may stand for descriptors.
var names = map[Symbol]uint64{
	"amqp:open:list": descOpen, "amqp:begin:list": descBegin, "amqp:attach:list": descAttach, "amqp:flow:list": descFlow, "amqp:transfer:list": descTransfer,
	"amqp:disposition:list": descDisposition, "amqp:detach:list": descDetach, "amqp:end:list": descEnd, "amqp:close:list": descClose, "amqp:error:list": descError,
	"amqp:received:list": descReceived, "amqp:accepted:list": descAccepted, "amqp:rejected:list": descRejected, "amqp:released:list": descReleased, "amqp:modified:list": descModified,
	"amqp:source:list": descSource, "amqp:target:list": descTarget,
	"amqp:sasl-mechanisms:list": descSASLMechanisms, "amqp:sasl-init:list": descSASLInit, "amqp:sasl-response:list": descSASLResponse,
	"amqp:header:list": descHeader, "amqp:delivery-annotations:map": descDeliveryAnnotations, "amqp:message-annotations:map": descMessageAnnotations, "amqp:properties:list": descProperties,
	"amqp:application-properties:map": descApplicationProperties, "amqp:data:binary": descData, "amqp:amqp-sequence:list": descSequence, "amqp:amqp-value:*": descValue, "amqp:footer:map": descFooter,
}

// descriptor reads the constructor and descriptor of a described value; 0 for
// one that has no number here.
func (r *Reader) descriptor() uint64 {
	if b := r.b; len(b) >= 3 && b[0] == codeDescribed && b[1] == codeSmallUlong { // as all clients write it
		r.b = b[3:]
		return uint64(b[2])
	}
	if r.byte() != codeDescribed {
		r.fail("expected an AMQP described value (a value with a type descriptor)")
		return 0
	}
	switch d := r.Value().(type) {
	case uint64:
		return d
	case Symbol:
		return names[d]
	}
	return 0
}

// Fields reads the fields of a struct, of which those at the end may be left out.
type Fields struct {
	r      *Reader
	left   int // fields
	behind int // bytes behind the list
}

// fields enters a list.
func (r *Reader) fields() Fields {
	code := r.byte()
	switch code {
	case codeList0:
		return Fields{}
	case codeList8, codeList32:
		count, behind := r.enter(code, codeList8)
		return Fields{r, count, behind}
	}
	r.fail("expected a list")
	return Fields{}
}

// end leaves the list; fields that a later version may have are skipped.
func (f Fields) end() {
	if f.r != nil {
		f.r.leave(f.behind)
	}
}

// code is the constructor of the next field, codeNull if it has no value.
func (f *Fields) code() byte {
	if f.left == 0 || f.r.err != nil {
		return codeNull
	}
	f.left--
	return f.r.byte()
}

func (f *Fields) any() any {
	code := f.code()
	if code == codeNull {
		return nil
	}
	return f.r.valueOf(code)
}

// number reads an unsigned integer of any width, or what stands for none.
func (f *Fields) number(none uint64) uint64 {
	switch code := f.code(); code {
	case codeNull:
		return none
	case codeUint0, codeUlong0:
		return 0
	case codeUbyte, codeSmallUint, codeSmallUlong:
		return f.r.uint(1)
	case codeUshort:
		return f.r.uint(2)
	case codeUint:
		return f.r.uint(4)
	case codeUlong:
		return f.r.uint(8)
	default:
		f.r.fail("expected a number, found type 0x%02x", code)
		return none
	}
}

func (f *Fields) uint(none uint32) uint32 { return uint32(f.number(uint64(none))) }

// optional reads a number that may be missing, into n.
func (f *Fields) optional(n *uint32) *uint32 {
	const none = 1 << 40
	v := f.number(none)
	if v == none {
		return nil
	}
	*n = uint32(v)
	return n
}

func (f *Fields) bool() bool {
	switch code := f.code(); code {
	case codeNull, codeFalse:
		return false
	case codeTrue:
		return true
	case codeBoolean:
		return f.r.uint(1) != 0
	default:
		f.r.fail("expected a boolean, found type 0x%02x", code)
		return false
	}
}

// bytes reads a binary value, string or symbol.
func (f *Fields) bytes() []byte {
	switch code := f.code(); code {
	case codeNull:
		return nil
	case codeBinary8, codeString8, codeSymbol8:
		return f.r.sized(1)
	case codeBinary32, codeString32, codeSymbol32:
		return f.r.sized(4)
	default:
		f.r.fail("expected a string, found type 0x%02x", code)
		return nil
	}
}

func (f *Fields) string() string { return string(f.bytes()) }

func (f *Fields) pairs() Map {
	m, ok := f.any().(Map)
	if !ok {
		return nil
	}
	return m
}

// symbols reads an array of symbols, or one that stands for itself.
func (f *Fields) symbols() []Symbol {
	switch v := f.any().(type) {
	case Symbol:
		return []Symbol{v}
	case Array:
		all := make([]Symbol, 0, len(v))
		for _, e := range v {
			if s, ok := e.(Symbol); ok {
				all = append(all, s)
			}
		}
		return all
	}
	return nil
}

// writer writes a struct: empty fields at its end are left out.
type writer struct {
	b           []byte
	at          int
	count, full int // fields so far, and up to the last that has a value
	end         int // of that one
}

func write(b []byte, descriptor byte) writer {
	b, at := begin(append(b, codeDescribed, codeSmallUlong, descriptor), codeList32)
	return writer{b: b, at: at, end: len(b)}
}

// put notes a field that was written.
func (w *writer) put(b []byte, value bool) {
	w.b = b
	w.count++
	if value {
		w.full, w.end = w.count, len(b)
	}
}

func (w *writer) any(v any)       { w.put(Append(w.b, v), v != nil) }
func (w *writer) null()           { w.put(append(w.b, codeNull), false) }
func (w *writer) uint(v uint32)   { w.put(AppendUint(w.b, v), true) }
func (w *writer) ulong(v uint64)  { w.put(AppendUlong(w.b, v), true) }
func (w *writer) ushort(v uint16) { w.put(Append(w.b, v), true) }
func (w *writer) ubyte(v uint8)   { w.put(Append(w.b, v), true) }
func (w *writer) bool(v bool)     { w.put(AppendBool(w.b, v), v) } // false is the default everywhere

func (w *writer) optional(v *uint32) {
	if v == nil {
		w.null()
		return
	}
	w.uint(*v)
}

func (w *writer) string(v string) {
	if v == "" {
		w.null()
		return
	}
	w.put(AppendString(w.b, v), true)
}

func (w *writer) binary(v []byte) {
	if v == nil {
		w.null()
		return
	}
	w.put(AppendBinary(w.b, v), true)
}

func (w *writer) symbol(v Symbol) {
	if v == "" {
		w.null()
		return
	}
	w.put(AppendSymbol(w.b, v), true)
}

func (w *writer) symbols(v []Symbol) {
	if len(v) == 0 {
		w.null()
		return
	}
	w.put(Append(w.b, v), true)
}

func (w *writer) pairs(v Map) {
	if len(v) == 0 {
		w.null()
		return
	}
	w.put(Append(w.b, v), true)
}

// done returns all that was written.
func (w *writer) done() []byte { return end(w.b[:w.end], w.at, w.full) }

// whole ends a struct with all its fields. The clients of Azure for Python look at the last ones
// whether they are there or not.
func (w *writer) whole(fields int) []byte {
	for w.count < fields {
		w.null()
	}
	return end(w.b, w.at, w.count)
}
