package udf

import (
	_ "embed"
	"errors"
	"fmt"
	"strings"
	"unsafe"

	"modernc.org/libc"
	qjs "modernc.org/libquickjs"

	"github.com/gemello/gemello/sql"
	"github.com/gemello/gemello/windows"
)

//go:embed prelude.js
var prelude string

//go:embed regexp.js
var regExpStatics string

//go:embed base64.js
var base64Functions string

//go:embed buffer.js
var bufferClass string

// moduleObjects defines module and exports as CommonJS does.
const moduleObjects = "globalThis.module = { exports: (globalThis.exports = {}) }"

// A machine is one interpreter in a memory region of its own. It runs one call at a time, of any
// function.
//
// Every call starts from a snapshot and leaves its heap behind. For that reason, values need not
// be freed unless a call makes an unbounded number of them, and a call can be abandoned at any
// point by a panic.
type machine struct {
	memory   []byte
	heap     *heap
	tls      *libc.TLS // the stack of the translated C code
	runtime  uintptr
	context  uintptr
	watchdog *watchdog
	guard    guard

	empty     *snapshot // after the prelude; nil until the first call
	findEntry value     // the result of the prelude
	programs  map[programKey]*program
	cached    int // bytes of the programs' snapshots

	resultSize int // of the result that is being converted, or of all rows of an actor's call

	actor        actorRun
	statePath    [maxNesting]stateStep // space for a stateWriter
	stateObjects windows.ObjectPool    // space for readState
}

// programKey distinguishes the uses of one file as a function and as an actor.
type programKey struct {
	hash  string
	actor bool
}

// A program is the snapshot from which the calls of one function start.
type program struct {
	snapshot *snapshot
	layouts  *layouts // only for an actor whose script does not run in each call
	// Usually the snapshot is taken after the script has run, and has the entry point. If the
	// script itself reads the clock or a random number, it is only compiled and runs in each call.
	entry, script value
	runsEachCall  bool
}

// maxCached bounds the snapshots that one machine keeps.
const maxCached = 8 << 20

func newMachine() (*machine, error) {
	memory, err := mapMemory(maxMemory)
	if err != nil {
		return nil, fmt.Errorf("cannot reserve memory for a JavaScript function: %w", err)
	}
	return &machine{
		memory: memory, heap: newHeap(memory), tls: libc.NewTLS(),
		watchdog: newWatchdog(memory), guard: guard{memory: memory}, programs: map[programKey]*program{},
	}, nil
}

func (m *machine) close() {
	m.tls.Close()
	_ = unmapMemory(m.memory) // fails only for memory that is not mapped
}

// start creates the interpreter.
func (m *machine) start() {
	m.runtime = qjs.XJS_NewRuntime2(m.tls, addressOf(&m.heap.allocator), addressOf(m.heap))
	qjs.XJS_SetMaxStackSize(m.tls, m.runtime, maxDepth)
	m.context = qjs.XJS_NewContext(m.tls, m.runtime)
	qjs.XJS_SetContextOpaque(m.tls, m.context, addressOf(m.heap))
	qjs.XJS_SetRuntimeOpaque(m.tls, m.runtime, addressOf(m)) // Go moves only stacks, and m is not on a stack
	m.hookLimits()
	clock := m.native("now", 0, readClock)
	m.define(qjs.XJS_GetGlobalObject(m.tls, m.context), "gemelloClock", clock)
	m.findEntry = m.runBuiltIn(prelude)
	m.empty = m.snapshot(false)
}

const preludeName = "<built-in>"

// runBuiltIn runs one of the embedded scripts, and returns its value.
func (m *machine) runBuiltIn(code string) value {
	return m.check(qjs.XJS_EvalFunction(m.tls, m.context, m.check(m.compile(preludeName, code))))
}

func readClock(tls *libc.TLS, context uintptr, _ value, _ int32, _ uintptr) value {
	h := at[heap](qjs.XJS_GetContextOpaque(tls, context))
	h.clockRead = true
	return number(h.clock)
}

// restore returns to a snapshot, and prepares for a call with the given limits.
func (m *machine) restore(s *snapshot, c *sql.UserCall, l limits) {
	m.guard.restore(s, l.repeatable)
	m.heap.end = addressOf(m.heap) + uintptr(l.memory)
	m.heap.usage, at[qjs.TJSContext](m.context).Finterrupt_counter = usage{limits: l}, pollEvery
	m.heap.usage.countsSteps = c.Function.Decoder
	m.heap.clock, m.heap.clockRead = float64(c.Clock.Millis()), false
	*m.randomState() = c.Seed | 1 // the generator never leaves zero
}

func (m *machine) randomState() *uint64 { return &at[qjs.TJSContext](m.context).Frandom_state }

// compile returns the compiled script, or an exception.
func (m *machine) compile(file, code string) value {
	source := m.cString(code)
	defer m.heap.release(source)
	return qjs.XJS_Eval(m.tls, m.context, source, qjs.Tsize_t(len(code)), m.cString(file), qjs.MJS_EVAL_FLAG_COMPILE_ONLY)
}

// compileFunction compiles the file of a function. Azure also accepts a file that is one function
// without a name, which is not a valid script.
func (m *machine) compileFunction(f *sql.UserFunction) value {
	file := f.Name + ".js"
	script := m.compile(file, f.Code)
	if script.Ftag != qjs.EJS_TAG_EXCEPTION {
		return script
	}
	err := m.exception()
	if script = m.compile(file, "("+strings.TrimRight(f.Code, "; \t\r\n")+"\n)"); script.Ftag == qjs.EJS_TAG_EXCEPTION {
		panic(failure{withModuleHint(err, f.Code)})
	}
	return script
}

// runScript runs the top level of a function's file, and returns the entry point.
func (m *machine) runScript(f *sql.UserFunction, script value) value {
	result := m.check(qjs.XJS_EvalFunction(m.tls, m.context, script))
	if f.Decoder {
		return m.decoderEntry()
	}
	if f.Actor {
		return m.actorEntry()
	}
	preferred := undefined
	if f.Codec {
		preferred = m.text("decodeUplink")
	}
	entry := m.invoke(m.findEntry, undefined, m.text(f.Name), result, preferred)
	if !m.isFunction(entry) {
		panic(failure{errors.New("the code defines no function; write function main(…) { … }")})
	}
	return entry
}

// load returns the program of the called function.
func (m *machine) load(c *sql.UserCall, l limits) *program {
	f := c.Function
	key := programKey{f.Hash, f.Actor}
	if p := m.programs[key]; p != nil {
		if p.layouts != nil && p.layouts.pending {
			m.addShapes(p, c, l)
		}
		return p
	}
	if m.empty == nil {
		m.start()
	}
	m.restore(m.empty, c, l)
	if f.RegExpStatics {
		m.runBuiltIn(regExpStatics)
	}
	if f.Base64 || f.Buffer {
		m.runBuiltIn(base64Functions)
	}
	if f.Buffer {
		m.runBuiltIn(bufferClass)
	}
	if f.Intl {
		m.provideIntl()
	}
	if f.Module {
		m.runBuiltIn(moduleObjects)
	}
	if f.Actor {
		m.connectConsole()
	}
	p := &program{script: m.compileFunction(f)}
	p.snapshot = m.snapshot(false)
	p.entry = m.runScript(f, p.script)
	if p.runsEachCall = m.heap.clockRead || *m.randomState() != c.Seed|1; !p.runsEachCall {
		if f.Actor {
			p.layouts = m.newLayouts()
		}
		p.snapshot = m.snapshot(f.Actor)
	}
	m.cached += p.snapshot.size
	for other := range m.programs { // in random order
		if m.cached <= maxCached {
			break
		}
		m.cached -= m.programs[other].snapshot.size
		delete(m.programs, other)
	}
	m.programs[key] = p
	return p
}

// enter prepares the heap for a call, and returns the entry point of the function.
func (m *machine) enter(p *program, c *sql.UserCall, l limits) value {
	m.restore(p.snapshot, c, l)
	if p.runsEachCall {
		return m.runScript(c.Function, p.script)
	}
	return p.entry
}

// call runs a call. It panics with a failure or outOfMemory.
func (m *machine) call(c *sql.UserCall, l limits) windows.Value {
	entry := m.enter(m.load(c, l), c, l)
	if c.Function.Aggregate {
		return m.result(m.aggregate(entry, c))
	}
	if c.Function.Decoder {
		return m.result(m.decode(entry, c))
	}
	args := make([]value, 0, 8)
	for i := range c.Args {
		args = append(args, m.argument(&c.Args[i]))
	}
	return m.result(m.invoke(entry, undefined, args...))
}

// aggregate passes all values of a group to a new instance of an aggregate.
//
// It never calls deaccumulate or deaccumulateState. Those would make the result depend on values
// that have left the window, by rounding if not otherwise, and a rebuild does not see such values.
func (m *machine) aggregate(constructor value, c *sql.UserCall) value {
	state, accumulate, computeResult := m.newAggregate(constructor)
	if init := m.property(state, "init"); m.isFunction(init) {
		m.invoke(init, state)
	}
	for i := range c.Args {
		v, t := m.argument(&c.Args[i]), m.date(c.Times[i])
		m.free(m.invoke(accumulate, state, v, t))
		m.free(v)
		m.free(t)
	}
	return m.invoke(computeResult, state)
}

func (m *machine) newAggregate(constructor value) (state, accumulate, computeResult value) {
	state = m.check(qjs.XJS_CallConstructor(m.tls, m.context, constructor, 0, 0))
	method := func(name string) value {
		f := m.property(state, name)
		if !m.isFunction(f) {
			panic(failure{fmt.Errorf("the aggregate has no method %s; set this.init, this.accumulate and this.computeResult, or call a scalar function as udf.NAME", name)})
		}
		return f
	}
	return state, method("accumulate"), method("computeResult")
}

// invoke calls a JavaScript function. The caller still owns the arguments.
func (m *machine) invoke(f, this value, args ...value) value {
	list := m.heap.allocate(uintptr(len(args)) * unsafe.Sizeof(value{}))
	copy(unsafe.Slice(at[value](list), len(args)), args)
	result := m.check(qjs.XJS_Call(m.tls, m.context, f, this, int32(len(args)), list))
	m.heap.release(list)
	return result
}

// failure is the panic that ends a call with an error.
type failure struct{ err error }

// check returns v, or ends the call if v stands for an exception.
func (m *machine) check(v value) value {
	if v.Ftag == qjs.EJS_TAG_EXCEPTION {
		panic(failure{m.exception()})
	}
	return v
}

// maxMessage bounds the text of an exception, which often repeats the input.
const maxMessage = 500

// exception takes the pending exception, and describes it with its place in the user's code.
func (m *machine) exception() error {
	thrown := qjs.XJS_GetException(m.tls, m.context)
	if m.actor.outcome != nil { // inside a method of self, the stack may be too full to describe its overflow
		qjs.XJS_SetMaxStackSize(m.tls, m.runtime, maxDepth+10)
	}
	message, ok := m.toString(thrown, maxMessage)
	switch {
	case !ok:
		return errors.New("the function threw a value that has no text representation")
	case message == "InternalError: stack overflow":
		return errRecursion
	case message == "InternalError: string too long": // strings that share their parts reach 1 GiB first
		panic(outOfMemory{})
	case qjs.XJS_IsError(m.tls, m.context, thrown) == 0:
		return thrownError("the function threw " + message)
	}
	return thrownError(message + m.placeOf(thrown) + missingGlobalHint(message))
}

// placeOf returns the place of an Error in the user's code after a comma, or "" if there is none.
func (m *machine) placeOf(thrown value) string {
	stack, _ := m.toString(qjs.XJS_GetPropertyStr(m.tls, m.context, thrown, m.cString("stack")), maxMessage)
	for frame := range strings.Lines(stack) {
		if strings.Contains(frame, ".js:") {
			return ", " + strings.TrimSpace(frame)
		}
	}
	return ""
}
