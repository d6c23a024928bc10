package sql

import (
	"slices"

	"github.com/gemello/gemello/sql/syntax"
	"github.com/gemello/gemello/windows"
)

// For a repair, the device of a message is its sender. The device of a topic's record is the member that
// the setting key names.

// DeviceKey returns which of the query's Keys is the device of all records that a row depends on. It returns
// -1 if any step can mix devices.
func (q *Query) DeviceKey() int {
	for i := range q.Keys {
		if !slices.ContainsFunc(q.Parts(), func(part *Query) bool { return !part.isDevice(part.Keys[i]) }) {
			return i
		}
	}
	return -1
}

// isDevice reports whether an expression over the query's input is the only device that the input depends on.
func (q *Query) isDevice(x *Expr) bool {
	if !q.IsLeaf() {
		return x.input > 0 && q.Input.givesDevice(x.input-1)
	}
	names := func(x *Expr) bool { return x.column > 0 && q.isDeviceField(q.fields[x.column-1]) }
	return names(x) && (q.Dedup == nil || slices.ContainsFunc(q.Dedup.Keys, names))
}

// givesDevice is isDevice for a column of the query's rows.
func (q *Query) givesDevice(column int) bool {
	if q.Inputs != nil {
		return !slices.ContainsFunc(q.Inputs, func(in Input) bool { return !in.Query.givesDevice(column) })
	}
	out := q.outputs[column]
	switch {
	case out.star:
		return false
	case q.Window != nil:
		return out.expr.key > 0 && out.expr.key-1 == q.DeviceKey()
	}
	return q.isDevice(out.expr)
}

func (q *Query) isDeviceField(f field) bool {
	if q.messages {
		return len(f.path) == 0 && (f.builtin == builtinDevice || f.builtin == builtinHubDevice)
	}
	return q.partitionKey != NoKey && len(f.path) == 1 && syntax.EqualNames(f.path[0], q.partitionKey)
}

// Device returns the device of the record that the env of a leaf shows. It returns "" if the leaf does not
// read that member of a topic's record, or if the member is no string.
func (e *Env) Device() string {
	if e.query.messages {
		return e.envelope.DeviceID
	}
	if i := slices.IndexFunc(e.query.fields, e.query.isDeviceField); i >= 0 {
		if v := e.column(i); v.Kind() == windows.String {
			return v.Str()
		}
	}
	return ""
}

// TimedByMeasurement reports whether a leaf reads the devices with TIMESTAMP BY $time.
func (q *Query) TimedByMeasurement() bool {
	x := q.Timestamp
	return q.FromDevices && x != nil && x.column > 0 && q.fields[x.column-1].builtin == builtinMeasured
}
