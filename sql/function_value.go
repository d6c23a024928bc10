package sql

import (
	"fmt"

	"github.com/gemello/gemello/sql/jsontext"
	"github.com/gemello/gemello/sql/syntax"
	"github.com/gemello/gemello/windows"
)

var valueFunctions = []function{
	{name: "GetType", min: 1, max: 1, nulls: true, eval: func(_ *Env, _ fmt.Stringer, a []windows.Value) windows.Value {
		return windows.StringOf(a[0].Kind().String())
	}},
	{name: "GetArrayLength", min: 1, max: 1, eval: func(e *Env, expr fmt.Stringer, a []windows.Value) windows.Value {
		if a[0].Kind() != windows.Array {
			return e.fail(expr, a[0], "expected an array, but the value has the type "+a[0].Kind().String())
		}
		return windows.BigintOf(int64(len(a[0].Array())))
	}},
	{name: "GetArrayElement", min: 2, max: 2, eval: func(e *Env, expr fmt.Stringer, a []windows.Value) windows.Value {
		if a[0].Kind() != windows.Array {
			return e.fail(expr, a[0], "expected an array, but the value has the type "+a[0].Kind().String())
		}
		i, ok := e.whole(expr, &a[1])
		if !ok || i < 0 || i >= int64(len(a[0].Array())) {
			return windows.Value{}
		}
		return a[0].Array()[i]
	}},
	{name: "GetRecordPropertyValue", min: 2, max: 2, eval: func(e *Env, expr fmt.Stringer, a []windows.Value) windows.Value {
		if a[0].Kind() != windows.Record {
			return e.fail(expr, a[0], "expected a record, but the value has the type "+a[0].Kind().String())
		}
		name, ok := e.text(expr, &a[1])
		if !ok {
			return windows.Value{}
		}
		return property(a[0].Record(), name)
	}},
	// A value that is not JSON text gives NULL, and the row is kept.
	{name: "JSON_PARSE", min: 1, max: 1, eval: func(e *Env, _ fmt.Stringer, a []windows.Value) windows.Value {
		if a[0].Kind() != windows.String {
			return windows.Value{}
		}
		if !e.spend(len(a[0].Str()) * parseWork) {
			return windows.Value{}
		}
		t := jsontext.Reader{Data: []byte(a[0].Str())}
		var v windows.Value
		i := t.Value(t.Space(0), 0, &v)
		if i >= 0 && t.Space(i) == len(t.Data) {
			e.Counts.Overflows += t.Overflows
			return v
		}
		return windows.Value{}
	}},
}

// property finds a member by its exact name, else by one in another case, of
// several the last.
func property(o *windows.Object, name string) windows.Value {
	for i := range o.Fields {
		if o.Fields[i].Name == name {
			return o.Fields[i].Value
		}
	}
	for i := len(o.Fields) - 1; i >= 0; i-- {
		if syntax.EqualNames(o.Fields[i].Name, name) {
			return o.Fields[i].Value
		}
	}
	return windows.Value{}
}
