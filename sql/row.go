package sql

import (
	"bytes"

	"github.com/gemello/gemello/sql/jsontext"
	"github.com/gemello/gemello/windows"
)

// stringKey is the first byte of the key tuple of a string.
var stringKey = windows.AppendTuple(nil, windows.StringOf(""))[0]

// SetResult makes env show one result of the query's window: the tuple of its
// group key, its aggregates in the order of Aggregates, and its edges. Key and
// results must stay as they are until the row is written.
func (e *Env) SetResult(key []byte, results []windows.Value, start, end windows.Tick) error {
	e.Errors, e.work = e.Errors[:0], 0
	e.Start, e.Timestamp = start, end
	e.results = results
	if e.textKeys(key) {
		return nil
	}
	var err error
	e.keys, err = windows.DecodeTuple(key, e.keys)
	if err == nil && len(e.keys) != len(e.query.Keys) {
		err = windows.ErrTuple
	}
	return err
}

// Show makes env show a result of the query's window, whose key has the types of its records.
func (e *Env) Show(r *windows.Result) error {
	err := e.SetResult(r.Key, r.Values, r.Start, r.End)
	if err == nil && r.KeyFloats.Any() {
		r.KeyFloats.Restore(e.keys)
	}
	return err
}

// textKeys decodes a tuple of nothing but strings without zero bytes, the
// usual group key, without copying them: each is its own text between a tag
// and a zero byte, which 0xff would make an escape.
func (e *Env) textKeys(key []byte) bool {
	e.keys = e.keys[:0]
	for len(key) > 0 {
		n := bytes.IndexByte(key, 0)
		if key[0] != stringKey || n < 0 || n+1 < len(key) && key[n+1] == 0xff {
			return false
		}
		e.keys = append(e.keys, windows.StringOf(aliasString(key[1:n])))
		key = key[n+1:]
	}
	return len(e.keys) == len(e.query.Keys)
}

// Keep reports whether HAVING is true for the result in env.
func (q *Query) Keep(env *Env) bool {
	env.forget()
	return q.Having == nil || q.Having.cond(env) == isTrue
}

// NewEnv makes an environment for results of windows only.
func (q *Query) NewEnv() *Env {
	return &Env{query: q, applied: make([]windows.Value, len(q.applies))}
}

// AppendRow appends the output row for the record or result in env as a JSON
// object, its members in the order of SELECT. A row with env.Errors after the
// call is no result.
func (q *Query) AppendRow(dst []byte, env *Env) []byte {
	env.forget()
	if q.Window != nil && env.template.ready(q, env) {
		return env.template.appendRow(dst, env)
	}
	from := len(dst)
	dst = append(dst, '{')
	comma := false
	env.stars = env.stars[:0]
	for i := range q.outputs {
		if len(dst)-from > maxValue {
			break // the caller refuses a row that is far shorter
		}
		out := &q.outputs[i]
		if q.stars {
			if out.star {
				dst, comma = q.appendStar(dst, env, i, comma)
			}
			if out.star || q.omits(env, out) {
				continue
			}
		}
		if comma {
			dst = append(dst, ',')
		}
		comma = true
		if out.expr.on != onRow {
			dst = env.appendFixed(dst, out, i)
			continue
		}
		dst = env.appendColumn(append(dst, out.prefix...), out.expr)
	}
	if len(q.applies) > 0 {
		env.spend(len(dst) - from) // also for the rows that fail, which no output limit counts
	}
	return append(dst, '}')
}

// appendColumn appends the value of a column as JSON.
func (e *Env) appendColumn(dst []byte, x *Expr) []byte {
	switch { // most values are there already, and need no copy
	case x.result > 0:
		return jsontext.AppendValue(dst, &e.results[x.result-1])
	case x.key > 0:
		return jsontext.AppendValue(dst, &e.keys[x.key-1])
	}
	v := x.eval(e)
	return jsontext.AppendValue(dst, &v)
}

// fixed is the text of a column that is the same in all rows of a window.
type fixed struct {
	start, end windows.Tick
	text       []byte
}

// holds reports whether the text is that of a column in the window that e shows.
func (f *fixed) holds(e *Env, out *output) bool {
	return len(f.text) > 0 && (out.expr.constant() || f.start == e.Start && f.end == e.Timestamp)
}

func (e *Env) appendFixed(dst []byte, out *output, i int) []byte {
	if e.fixed == nil {
		e.fixed = make([]fixed, len(e.query.outputs))
	}
	f := &e.fixed[i]
	if f.holds(e, out) {
		return append(dst, f.text...)
	}
	failed, counts := len(e.Errors), e.Counts
	v := out.expr.eval(e)
	f.start, f.end = e.Start, e.Timestamp
	f.text = append(f.text[:0], out.prefix...)
	f.text = jsontext.AppendValue(f.text, &v)
	dst = append(dst, f.text...)
	if len(e.Errors) != failed || failed == MaxRowErrors || e.Counts != counts {
		f.text = f.text[:0] // every row reports it
	}
	return dst
}

// AppendRowKey appends the Kafka key of the output row for the record or
// result in env. Results have their group key: of one expression its text as
// it is (a device id is the bare id, NULL is empty), of several a JSON array.
// Rows of a projection have what PARTITION BY names. Without it they keep the partition key:
// the device id, else the key of the source record.
func (q *Query) AppendRowKey(dst []byte, env *Env) []byte {
	switch {
	case q.Window != nil:
		return appendKeyText(dst, env.keys)
	case len(q.rowKeys) > 0:
		env.forget()
		env.keys = env.keys[:0]
		for _, x := range q.rowKeys {
			env.keys = append(env.keys, x.eval(env))
		}
		return appendKeyText(dst, env.keys)
	case q.Input != nil:
		return append(dst, env.rowKey...)
	case q.FromDevices:
		return append(dst, env.envelope.DeviceID...)
	}
	return append(dst, env.envelope.Key...)
}

// HasCompoundKey reports whether AppendRowKey makes the key of several values. If the rows keep the keys
// of their source instead, it returns the leaf that reads that source.
func (q *Query) HasCompoundKey() (compound bool, keptFrom *Query) {
	switch {
	case q.Window != nil:
		return len(q.Keys) > 1, nil
	case len(q.rowKeys) > 0:
		return len(q.rowKeys) > 1, nil
	case q.Input != nil:
		return q.Input.HasCompoundKey()
	case q.Actor() != nil:
		return q.KeyColumns > 1, nil
	}
	return false, q
}

func appendKeyText(dst []byte, keys []windows.Value) []byte {
	if len(keys) == 1 {
		if keys[0].IsNull() {
			return dst
		}
		return jsontext.AppendText(dst, &keys[0])
	}
	limit := len(dst) + maxValue
	dst = append(dst, '[')
	for i := 0; i < len(keys) && len(dst) <= limit; i++ {
		if i > 0 {
			dst = append(dst, ',')
		}
		dst = jsontext.AppendValue(dst, &keys[i])
	}
	return append(dst, ']')
}
