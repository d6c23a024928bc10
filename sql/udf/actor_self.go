package udf

import (
	"errors"
	"fmt"
	"math"
	"unsafe"

	"modernc.org/libc"
	qjs "modernc.org/libquickjs"

	"github.com/gemello/gemello/sql"
	"github.com/gemello/gemello/sql/jsontext"
	"github.com/gemello/gemello/windows"
)

// maxTimerChanges bounds the calls of setTimer and clearTimer in one call of an actor.
const maxTimerChanges = 10 * sql.MaxActorTimers

// newSelf returns the first argument of an actor's handlers. Its methods are written in Go and
// record their effects in the outcome. A wrong use of a method ends the call, even inside try.
func (m *machine) newSelf() value {
	self := m.newObject()
	define := func(name string, v value, flags int32) {
		qjs.XJS_DefinePropertyValueStr(m.tls, m.context, self, m.cString(name), v, flags)
	}
	define("key", undefined, qjs.MJS_PROP_ENUMERABLE) // in the order of selfSlots
	define("now", undefined, qjs.MJS_PROP_ENUMERABLE)
	define("state", undefined, qjs.MJS_PROP_ENUMERABLE|qjs.MJS_PROP_WRITABLE)
	define("emit", m.native("emit", 1, emit), 0)
	define("setTimer", m.native("setTimer", 2, setTimer), 0)
	define("clearTimer", m.native("clearTimer", 1, clearTimer), 0)
	name := qjs.XJS_NewAtom(m.tls, m.context, m.cString("listeningSince")) // a getter costs nothing unless the code reads it
	qjs.XJS_DefinePropertyGetSet(m.tls, m.context, self, name, m.native("listeningSince", 0, listeningSince), undefined, 0)
	return self
}

// A nativeFunction is a top-level Go function that scripts can call.
type nativeFunction = func(tls *libc.TLS, context uintptr, this value, argc int32, argv uintptr) value

// native returns f as a value. The interpreter pads the arguments with undefined up to the given number.
func (m *machine) native(name string, arguments int32, f nativeFunction) value {
	return m.check(qjs.XJS_NewCFunction2(m.tls, m.context, callback(f), m.cString(name), arguments, qjs.EJS_CFUNC_generic, 0))
}

// machineOf returns the machine that is calling a native function.
func machineOf(context uintptr) *machine {
	return at[machine](at[qjs.TJSRuntime](at[qjs.TJSContext](context).Frt).Fuser_opaque)
}

// misuse returns the failure of a native function, with the place of its call in the user's code.
func (m *machine) misuse(problem, remedy string) failure {
	qjs.XJS_ThrowTypeError(m.tls, m.context, m.cString(""), 0) // records the stack
	return failure{errors.New(problem + m.placeOf(qjs.XJS_GetException(m.tls, m.context)) + "; " + remedy)}
}

func emit(_ *libc.TLS, context uintptr, _ value, _ int32, argv uintptr) value {
	m, v := machineOf(context), *at[value](argv)
	if qjs.XJS_GetClassID(m.tls, v) != qjs.EJS_CLASS_OBJECT {
		panic(m.misuse("self.emit got "+m.describe(v), "pass one object for each row, as in self.emit({ value: 1 })"))
	}
	before := m.resultSize
	row, out := m.convert(v, 0), m.actor.outcome
	// The output would refuse the row only after the call has changed the state. An escape takes up to six bytes.
	if m.resultSize-before > maxEmittedRow/6 && len(jsontext.AppendValue(nil, &row)) > maxEmittedRow {
		panic(m.misuse(fmt.Sprintf("the emitted row is larger than the limit of %d KiB", maxEmittedRow>>10), "emit several smaller rows"))
	}
	if len(out.Rows) >= sql.MaxActorRows {
		panic(m.misuse(fmt.Sprintf("the call emits more than the limit of %d rows", sql.MaxActorRows), "emit the rest from a timer"))
	}
	out.Rows = append(out.Rows, row)
	return undefined
}

func setTimer(_ *libc.TLS, context uintptr, _ value, _ int32, argv uintptr) value {
	m, args := machineOf(context), unsafe.Slice(at[value](argv), 2)
	if !m.actor.hasOnTimer {
		panic(failure{errors.New("self.setTimer was called, but " + noOnTimer)})
	}
	m.changeTimer(m.timerName(args[0]), m.timerDelay(args[1]))
	return undefined
}

func clearTimer(_ *libc.TLS, context uintptr, _ value, _ int32, argv uintptr) value {
	m := machineOf(context)
	m.changeTimer(m.timerName(*at[value](argv)), 0)
	return undefined
}

func listeningSince(_ *libc.TLS, context uintptr, _ value, _ int32, _ uintptr) value {
	c := machineOf(context).actor.call
	if c.Actor.ListeningSince == nil {
		return number(0)
	}
	return number(float64(c.Actor.ListeningSince(c.Clock).Millis()))
}

func (m *machine) changeTimer(name string, delay windows.Tick) {
	out := m.actor.outcome
	if len(out.Timers) >= maxTimerChanges {
		panic(m.misuse(fmt.Sprintf("the call sets or clears timers more than %d times", maxTimerChanges), "set each timer once"))
	}
	out.Timers = append(out.Timers, sql.TimerChange{Name: name, Delay: delay})
}

func (m *machine) timerName(v value) string {
	const remedy = "pass a short string such as 'idle' as the first argument"
	if !isString(v) {
		panic(m.misuse("the name of a timer is "+m.describe(v), remedy))
	}
	name, _ := m.toString(v, 2*sql.MaxTimerName)
	switch {
	case name == "":
		panic(m.misuse("the name of a timer is empty", remedy))
	case len(name) > sql.MaxTimerName:
		panic(m.misuse(fmt.Sprintf("the name of a timer is longer than the limit of %d bytes", sql.MaxTimerName), remedy))
	}
	return name
}

// timerDelay rounds a delay up to whole milliseconds, so that self.now in onTimer is never before
// the deadline from which a script has computed the delay.
func (m *machine) timerDelay(v value) windows.Tick {
	ms, ok := finiteNumber(v)
	switch {
	case !ok:
		panic(m.misuse("the delay of a timer is "+m.describe(v), "pass a number of milliseconds, as in self.setTimer('idle', 60000)"))
	case ms > float64(sql.MaxTimerDelay/windows.Millisecond):
		panic(m.misuse(fmt.Sprintf("the delay of a timer is longer than the limit of %d days", sql.MaxTimerDelay/windows.Day),
			"pass the milliseconds from now, such as deadline - self.now"))
	}
	return windows.TickOfMillis(int64(max(math.Ceil(ms), 1)))
}

// maxEmittedRow is in bytes of JSON.
const maxEmittedRow = 512 << 10
