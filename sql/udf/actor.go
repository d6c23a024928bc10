package udf

import (
	"errors"
	"fmt"
	"time"
	"unsafe"

	qjs "modernc.org/libquickjs"

	"github.com/gemello/gemello/sql"
	"github.com/gemello/gemello/windows"
)

// entrySlots is how the interpreter stores the entry point of an actor, an object that scripts cannot reach.
// The object is part of the snapshot, so a call only has to fill in the first members of self.
type entrySlots struct{ self, onMessage, onTimer value }

// selfSlots is how the interpreter stores the first members of self. They stay in their places,
// because a script can neither delete them nor turn them into getters.
type selfSlots struct{ key, now, state value }

// actorRun is what the methods of self need to know about the running call.
type actorRun struct {
	call       *sql.UserCall
	outcome    *sql.ActorOutcome // nil while the top level of the file runs
	log        *callLog          // nil if nobody reads the log
	layouts    *layouts
	hasOnTimer bool
	longKeys   []int64 // see noteLongKeys
}

// runActor runs a call of an actor. The engine may start the call several times, so only the lines
// that the last attempt has logged are passed on.
func (e *Engine) runActor(c *sql.UserCall, limit time.Duration) (time.Duration, error) {
	a := c.Actor
	if len(a.State) > 0 && unsafe.SliceData(a.State) == unsafe.SliceData(a.Outcome.State) {
		a.Outcome.State = nil // a second attempt needs the earlier state
	}
	var log *callLog
	if a.Log != nil {
		log = new(callLog)
	}
	took, err := e.runUnclocked(addressOf(c), limit, func(m *machine, l limits) { m.callActor(c, l, log) })
	if log != nil {
		for _, line := range log.lines {
			a.Log(line)
		}
	}
	if err != nil && a.Timer == "" {
		err = withRowTimeHint(err, a.Row)
	}
	return took, err
}

// actorEntry returns the entry point of an actor whose script has run.
func (m *machine) actorEntry() value {
	onMessage := m.handler("onMessage")
	if !m.isFunction(onMessage) {
		panic(failure{errors.New("the code defines no function onMessage; write function onMessage(self, row) { … }")})
	}
	entry := m.newObject()
	m.define(entry, "self", m.newSelf()) // in the order of entrySlots
	m.define(entry, "onMessage", onMessage)
	m.define(entry, "onTimer", m.handler("onTimer"))
	return entry
}

// handler returns what the script has declared or exported under a name.
func (m *machine) handler(name string) value {
	f := m.runBuiltIn(fmt.Sprintf("typeof %[1]s === 'function' ? %[1]s : globalThis.module?.exports?.%[1]s", name))
	switch qjs.XJS_GetClassID(m.tls, f) {
	case qjs.EJS_CLASS_ASYNC_FUNCTION, qjs.EJS_CLASS_GENERATOR_FUNCTION, qjs.EJS_CLASS_ASYNC_GENERATOR_FUNCTION:
		panic(failure{fmt.Errorf("%s is an async function or a generator; write a plain function, and use self.setTimer to continue later", name)})
	}
	return f
}

// callActor calls onMessage or onTimer, and fills in the call's outcome.
func (m *machine) callActor(c *sql.UserCall, l limits, log *callLog) {
	a, out := c.Actor, &c.Actor.Outcome
	out.State, out.Timers, out.Rows = out.State[:0], out.Timers[:0], out.Rows[:0]
	if log != nil {
		*log = callLog{}
	}
	p := m.load(c, l)
	entry := slotsOf[entrySlots](m.enter(p, c, l))
	self, handler := entry.self, entry.onTimer
	m.actor, m.resultSize = actorRun{call: c, outcome: out, log: log, layouts: p.layouts, hasOnTimer: m.isFunction(handler)}, 0
	defer func() { m.actor = actorRun{} }()

	m.noteLongKeys(c)
	var argument value
	switch {
	case a.Timer == "":
		handler, argument = entry.onMessage, m.actorRow(a)
	case m.actor.hasOnTimer:
		argument = m.text(a.Timer)
	default: // an earlier version of the code has set the timer
		panic(failure{fmt.Errorf("the timer %q is due, but %s", a.Timer, noOnTimer)})
	}
	*slotsOf[selfSlots](self) = selfSlots{key: m.argument(&a.Key), now: number(m.heap.clock), state: m.readState(a.State)}
	members := shapeOf(self).Fprop_count
	result := m.invoke(handler, undefined, self, argument)
	m.requireFinished(result)
	out.Returned = len(out.Rows) == 0 && result.Ftag != qjs.EJS_TAG_UNDEFINED && result.Ftag != qjs.EJS_TAG_NULL && result.Ftag != qjs.EJS_TAG_BOOL
	if shapeOf(self).Fprop_count != members {
		m.rejectAddedMembers(self)
	}
	out.State = m.writeState(out.State, slotsOf[selfSlots](self).state)
}

// noteLongKeys finds the values of a call's key that a JavaScript number would round. Those values
// become BigInts. That also applies in the row, so that row.id === self.key still holds.
func (m *machine) noteLongKeys(c *sql.UserCall) {
	const maxSafeInteger = 1<<53 - 1
	keys := []windows.Value{c.Actor.Key}
	if c.Actor.Key.Kind() == windows.Array {
		keys = c.Actor.Key.Array()
	}
	for _, key := range keys {
		isRounded := key.Kind() == windows.Bigint && (key.Bigint() < -maxSafeInteger || key.Bigint() > maxSafeInteger)
		if isRounded {
			m.actor.longKeys = append(m.actor.longKeys, key.Bigint())
		}
	}
}

// actorRow returns the argument of onMessage. A payload's own member $time stays.
func (m *machine) actorRow(a *sql.ActorCall) value {
	row := m.argument(&a.Row)
	if !a.Time.IsNull() && row.Ftag == qjs.EJS_TAG_OBJECT && m.property(row, "$time").Ftag == qjs.EJS_TAG_UNDEFINED {
		m.define(row, "$time", m.argument(&a.Time))
	}
	return row
}

const noOnTimer = "the code defines no function onTimer; write function onTimer(self, name) { … }"

// requireFinished ends the call if the handler has left work for later, which would never run.
func (m *machine) requireFinished(result value) {
	class := qjs.XJS_GetClassID(m.tls, result)
	if class == qjs.EJS_CLASS_PROMISE || class == qjs.EJS_CLASS_GENERATOR || qjs.XJS_IsJobPending(m.tls, m.runtime) != 0 {
		panic(failure{errors.New("an actor cannot wait for a promise or a generator; use plain functions, and self.setTimer to continue later")})
	}
}

// rejectAddedMembers ends a call that has written self.count in place of self.state.count.
func (m *machine) rejectAddedMembers(self value) {
	for _, member := range m.members(self) {
		if name := m.atomText(member.Fatom); member.Fis_enumerable != 0 && name != "key" && name != "now" && name != "state" {
			panic(failure{fmt.Errorf("self.%[1]s would be lost after the call; use self.state.%[1]s or a variable", name)})
		}
	}
}

func slotsOf[Slots any](object value) *Slots {
	return at[Slots](at[qjs.TJSObject](pointerOf(object)).Fprop)
}
