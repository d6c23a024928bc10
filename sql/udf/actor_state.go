package udf

import (
	"fmt"
	"math"
	"slices"
	"strconv"
	"strings"
	"unicode"
	"unsafe"

	qjs "modernc.org/libquickjs"

	"github.com/gemello/gemello/sql"
	"github.com/gemello/gemello/sql/jsontext"
	"github.com/gemello/gemello/windows"
)

// readState returns self.state for the JSON that an earlier call or a test case has given.
func (m *machine) readState(state []byte) value {
	if len(state) == 0 {
		return m.newObject()
	}
	// The JSON reader of SQL is several times faster than the interpreter's, and its result can use a layout.
	if len(state) <= smallState && len(m.actor.longKeys) == 0 && readsAlikeInSQL(state) {
		m.stateObjects.Reset()
		reader := jsontext.Reader{Data: state, Objects: &m.stateObjects}
		var parsed windows.Value
		if reader.Value(0, 0, &parsed) == len(state) && reader.Overflows == 0 {
			return m.argument(&parsed)
		}
	}
	text := m.cString(unsafe.String(&state[0], len(state)))
	noFile := text + uintptr(len(state))
	v := qjs.XJS_ParseJSON(m.tls, m.context, text, qjs.Tsize_t(len(state)), noFile)
	if v.Ftag == qjs.EJS_TAG_EXCEPTION {
		panic(failure{fmt.Errorf("cannot read the stored state: %w; reset the state of this key", m.exception())})
	}
	m.heap.release(text)
	return v
}

// smallState bounds the garbage that readState leaves in Go's heap.
const smallState = 4 << 10

// readsAlikeInSQL reports false if JSON may have a value that SQL lacks: half a surrogate pair, or the integer -0.
func readsAlikeInSQL(json []byte) bool {
	for i := range len(json) - 2 {
		switch next := json[i+2]; string(json[i : i+2]) {
		case `\u`:
			return false
		case "-0":
			if next != '.' && (next < '0' || next > '9') {
				return false
			}
		}
	}
	return true
}

// A stateWriter writes self.state as JSON from which readState makes an equal value, or ends the call.
//
// JSON.stringify would not do: it turns NaN into null, a Date into a string and a Map into {}, so the
// next call would go wrong without a sign of the cause. The writer runs none of the user's code.
type stateWriter struct {
	*machine
	json       []byte
	path       []stateStep // from self.state to the current value
	descriptor *qjs.TJSPropertyDescriptor
}

// A stateStep is a member of an object or array.
type stateStep struct {
	object uintptr
	member qjs.TJSAtom
}

const (
	// indexAtom is the bit that marks an atom as an array index.
	indexAtom = 1 << 31
	// maxMeasuredState is the size up to which the error for a large state has the exact size.
	maxMeasuredState = 4 * sql.MaxActorState

	onlyJSON = "store only finite numbers, strings, booleans, null, arrays and plain objects"
)

// writeState returns the state as JSON in the space of buffer. The result is empty for {}.
func (m *machine) writeState(buffer []byte, state value) []byte {
	w := stateWriter{machine: m, json: buffer[:0], path: m.statePath[:0]}
	if !m.isPlain(state, qjs.EJS_CLASS_OBJECT) {
		w.fail("is "+m.describe(state), "assign a plain object, or {} to clear the state")
	}
	w.descriptor = at[qjs.TJSPropertyDescriptor](m.heap.allocate(unsafe.Sizeof(*w.descriptor)))
	w.write(state)
	switch size := len(w.json); {
	case size > sql.MaxActorState:
		panic(largeState(strconv.Itoa(size)))
	case size == len("{}"):
		return w.json[:0]
	}
	return w.json
}

func largeState(size string) failure {
	return failure{fmt.Errorf("self.state has %s bytes as JSON, and the limit is %d bytes (%d KiB); remove old entries, or keep totals in place of rows",
		size, sql.MaxActorState, sql.MaxActorState>>10)}
}

// reserve ends the call early for a huge state, which a small heap can hold if members are shared.
func (w *stateWriter) reserve(size int) {
	if len(w.json)+size > maxMeasuredState {
		panic(largeState(fmt.Sprint("more than ", maxMeasuredState)))
	}
}

func (w *stateWriter) write(v value) {
	w.reserve(1)
	switch f, finite := finiteNumber(v); {
	case finite:
		w.json = appendNumber(w.json, f)
	case isString(v):
		w.writeString(v)
	case v.Ftag == qjs.EJS_TAG_BOOL:
		w.json = strconv.AppendBool(w.json, int32(v.Fu.Fuint641) != 0)
	case v.Ftag == qjs.EJS_TAG_NULL:
		w.json = append(w.json, "null"...)
	case w.isPlain(v, qjs.EJS_CLASS_OBJECT):
		w.writeObject(v)
	case w.isPlain(v, qjs.EJS_CLASS_ARRAY):
		w.writeArray(v)
	case v.Ftag == qjs.EJS_TAG_FLOAT64:
		w.fail("is "+w.describe(v)+", which is not JSON", "check for a missing column, a missing starting value or a division by zero")
	case qjs.XJS_GetClassID(w.tls, v) == qjs.EJS_CLASS_DATE:
		w.writeDate(v)
	default:
		w.fail("is "+w.describe(v)+", which is not JSON", onlyJSON)
	}
}

// writeDate accepts only the times that the hub adds to every message, so that an actor can keep a whole row.
// They come back as strings.
func (w *stateWriter) writeDate(v value) {
	switch w.atomText(w.path[len(w.path)-1].member) {
	case "EventEnqueuedUtcTime", "EventProcessedUtcTime", "EnqueuedTime", "CreationTimeUtc", "$time":
		w.json = jsontext.AppendValue(w.json, new(w.convert(v, 0)))
	default:
		w.fail("is a Date, which is not JSON", "store milliseconds, such as self.now or date.getTime()")
	}
}

func appendNumber(dst []byte, f float64) []byte {
	size := math.Abs(f)
	switch {
	case size >= 1 && size < 1<<53 && f == math.Trunc(f):
		return strconv.AppendInt(dst, int64(f), 10)
	case size != 0 && (size < 1e-6 || size >= 1e21):
		return strconv.AppendFloat(dst, f, 'e', -1, 64)
	}
	return strconv.AppendFloat(dst, f, 'f', -1, 64)
}

func (w *stateWriter) writeString(v value) {
	p := qjs.XJS_ToCStringLen2(w.tls, w.context, addressOf(&w.heap.out[0]), v, 0)
	if p == 0 {
		panic(failure{w.exception()})
	}
	text := bytesAt(p, int(w.heap.out[0]))
	w.reserve(len(text))
	json := append(w.json, '"')
	for i := 0; i < len(text); i++ {
		switch c := text[i]; {
		case c == '"' || c == '\\':
			json = append(json, '\\', c)
		case c == '\n':
			json = append(json, `\n`...)
		case c < ' ':
			json = fmt.Appendf(json, `\u%04x`, c)
		case c == 0xed && text[i+1] >= 0xa0: // half a surrogate pair, which UTF-8 does not allow
			json = fmt.Appendf(json, `\ud%03x`, int(text[i+1]&0x3f)<<6|int(text[i+2]&0x3f))
			i += 2
		default:
			json = append(json, c)
		}
	}
	w.json = append(json, '"')
	qjs.XJS_FreeCString(w.tls, w.context, p)
}

func (w *stateWriter) writeObject(object value) {
	if l := w.actor.layouts.of(object); l != nil {
		w.writeByLayout(object, l)
		return
	}
	w.open(object, '{')
	for _, member := range w.members(object) {
		v := w.visit(object, member.Fatom)
		if v.Ftag == qjs.EJS_TAG_UNDEFINED {
			continue
		}
		name := w.check(qjs.XJS_AtomToValue(w.tls, w.context, member.Fatom))
		if !isString(name) || member.Fis_enumerable == 0 {
			w.fail("is not enumerable or has a Symbol as its name", "use an ordinary member")
		}
		w.writeString(name)
		w.json = append(w.json, ':')
		w.write(v)
		w.json = append(w.json, ',')
	}
	w.finish('}')
}

// writeByLayout is writeObject for an object whose names are known, and need no checks.
func (w *stateWriter) writeByLayout(object value, l *layout) {
	w.open(object, '{')
	for i, name := range l.names {
		if v := w.visit(object, l.atoms[i]); v.Ftag != qjs.EJS_TAG_UNDEFINED {
			w.json = append(append(append(w.json, '"'), name...), `":`...)
			w.write(v)
			w.json = append(w.json, ',')
		}
	}
	w.finish('}')
}

func (w *stateWriter) writeArray(array value) {
	w.open(array, '[')
	length, _ := finiteNumber(w.visit(array, qjs.EJS_ATOM_length))
	for i := range qjs.TJSAtom(length) {
		w.write(w.visit(array, indexAtom|i))
		w.json = append(w.json, ',')
	}
	if shapeOf(array).Fprop_count > 1 { // usually length is the only member beside the elements
		for _, member := range w.members(array) {
			if a := member.Fatom; a&indexAtom == 0 && a != qjs.EJS_ATOM_length && w.visit(array, a).Ftag != qjs.EJS_TAG_UNDEFINED {
				w.fail("is a named member of an array, which is not JSON", "use {} in place of [], or copy the elements with [...array]")
			}
		}
	}
	w.finish(']')
}

// open starts an object or array, and adds a step to the path.
func (w *stateWriter) open(v value, bracket byte) {
	if slices.ContainsFunc(w.path, func(s stateStep) bool { return s.object == pointerOf(v) }) {
		w.fail("refers to an object that contains it, which is not JSON", "store a copy or an ID")
	}
	if len(w.path) == maxNesting {
		w.path = w.path[:1]
		w.fail(fmt.Sprintf("is nested more than %d levels deep", maxNesting), "store a flatter value")
	}
	w.path, w.json = append(w.path, stateStep{object: pointerOf(v)}), append(w.json, bracket)
}

func (w *stateWriter) finish(bracket byte) {
	if last := len(w.json) - 1; w.json[last] == ',' {
		w.json = w.json[:last]
	}
	w.path, w.json = w.path[:len(w.path)-1], append(w.json, bracket)
}

// visit makes a member the end of the path, and returns its value.
func (w *stateWriter) visit(object value, member qjs.TJSAtom) value {
	w.path[len(w.path)-1].member = member
	if qjs.XJS_GetOwnProperty(w.tls, w.context, addressOf(w.descriptor), object, member) <= 0 {
		return undefined
	}
	if w.descriptor.Fflags&qjs.MJS_PROP_GETSET != 0 {
		w.fail("is a getter or setter, which is not JSON", onlyJSON)
	}
	return w.descriptor.Fvalue
}

// fail ends the call with an error about the value at the end of the path.
func (w *stateWriter) fail(problem, remedy string) {
	path := []byte("self.state")
	for _, step := range w.path {
		switch name := w.atomText(step.member); {
		case step.member&indexAtom != 0:
			path = fmt.Appendf(path, "[%s]", name)
		case name == "" || strings.ContainsFunc(name, func(r rune) bool { return r != '_' && !unicode.In(r, unicode.Letter, unicode.Digit) }):
			path = fmt.Appendf(path, "[%q]", name)
		default:
			path = fmt.Appendf(path, ".%s", name)
		}
	}
	panic(failure{fmt.Errorf("%s %s; %s", path, problem, remedy)})
}
