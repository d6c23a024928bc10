package udf

import (
	"fmt"
	"strings"
	"unsafe"

	"modernc.org/libc"
	qjs "modernc.org/libquickjs"
)

// Limits of what one call of an actor logs.
const (
	maxLogLines = 100
	maxLogLine  = 2000 // bytes
)

// callLog collects the lines of console.log during one call.
type callLog struct{ lines []string }

// connectConsole replaces the methods of the prelude's console, which do nothing. The top level of a
// file still logs nothing, because it runs whenever a machine happens to lack its snapshot.
func (m *machine) connectConsole() {
	console, log := m.runBuiltIn("console"), m.native("log", 0, consoleLog)
	for _, name := range []string{"log", "info", "warn", "error", "debug"} {
		m.define(console, name, qjs.XDupValue(m.tls, m.context, log))
	}
}

func consoleLog(_ *libc.TLS, context uintptr, _ value, argc int32, argv uintptr) value {
	m := machineOf(context)
	log := m.actor.log
	switch {
	case log == nil || len(log.lines) > maxLogLines:
	case len(log.lines) == maxLogLines:
		log.lines = append(log.lines, fmt.Sprintf("(only the first %d lines of a call are shown)", maxLogLines))
	default:
		m.actor.log = nil // a toJSON method may log too
		log.lines = append(log.lines, m.logLine(unsafe.Slice(at[value](argv), argc)))
		m.actor.log = log
	}
	return undefined
}

func (m *machine) logLine(args []value) string {
	var line []byte
	for i, v := range args {
		if i > 0 {
			line = append(line, ' ')
		}
		if line = append(line, m.logText(v)...); len(line) > maxLogLine {
			return strings.ToValidUTF8(string(line[:maxLogLine]), "") + "…"
		}
	}
	return string(line)
}

// logText returns data as JSON, and other values as text. It ignores exceptions, because a call
// must have the same outcome with and without a log.
func (m *machine) logText(v value) string {
	switch qjs.XJS_GetClassID(m.tls, v) {
	case qjs.EJS_CLASS_OBJECT, qjs.EJS_CLASS_ARRAY, qjs.EJS_CLASS_DATE:
		v = qjs.XJS_JSONStringify(m.tls, m.context, v, undefined, undefined)
	default:
		v = qjs.XDupValue(m.tls, m.context, v)
	}
	if v.Ftag != qjs.EJS_TAG_EXCEPTION {
		if text, ok := m.toString(v, maxLogLine+1); ok {
			m.free(v)
			return text
		}
	}
	reason, _ := m.toString(qjs.XJS_GetException(m.tls, m.context), maxMessage)
	return "(" + reason + ")"
}
