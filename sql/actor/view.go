package actor

import (
	"bytes"
	"encoding/json"
	"fmt"
	"slices"
	"time"

	"github.com/gemello/gemello/sql"
	"github.com/gemello/gemello/sql/jsontext"
	"github.com/gemello/gemello/windows"
)

// View is the actor of one key as users see it.
type View struct {
	Actor  string               `json:"actor"`
	Key    json.RawMessage      `json:"key"`
	State  json.RawMessage      `json:"state"`
	Timers map[string]time.Time `json:"timers"`
	// Datetimes has the indexes of the values of Key that are datetimes. JSON shows those as strings.
	Datetimes []int `json:"datetimes,omitempty"`
}

// Range is the tuples from From up to, but not including, To.
type Range struct{ From, To []byte }

// RangeOf returns the range of the keys that begin with the values of a tuple. No value begins with 0xff.
func RangeOf(tuple []byte) Range { return Range{tuple, append(slices.Clip(tuple), 0xff)} }

// Page asks for some keys of a range.
type Page struct {
	Range
	// Exact says that From is a whole key, which saves a search.
	Exact bool
	// Typed asks for View.Datetimes.
	Typed bool
	// Keys and Bytes bound the page. It has at least one key if the range has one.
	Keys, Bytes int
	// Since leaves out the keys of devices that were deleted before that offset of the device log. Before,
	// unless it is 0, leaves out the keys of devices that were created at that offset or later.
	Since, Before int64
}

// each visits the keys of a page in their order. It returns where the next page begins, or nil.
func (t *Table) each(p Page, visit func(key []byte, in *instance)) (next []byte) {
	keys := []string{string(p.From)}
	if !p.Exact {
		keys = keysOf(t).Keys(string(p.From), string(p.To), p.Keys+1)
	}
	var in instance
	for i, key := range keys {
		if i > 0 && (i == p.Keys || p.Bytes < 0) {
			return []byte(key)
		}
		if t.read([]byte(key), &in) && in.since >= p.Since && (p.Before == 0 || in.since < p.Before) {
			p.Bytes -= len(key) + len(in.state) + len(in.timers)*sql.MaxTimerName
			visit([]byte(key), &in)
		}
	}
	return nil
}

// List returns the keys of a page, and where the next page begins, or nil.
func (t *Table) List(op *sql.Actor, p Page) (views []View, next []byte, err error) {
	next = t.each(p, func(tuple []byte, in *instance) {
		keys, err := op.DecodeKey(tuple, nil)
		if err != nil {
			t.err = errRecord
			return
		}
		v := View{Actor: op.Function.Name, Key: jsontext.AppendValue(nil, new(selfKey(keys))), State: in.state, Timers: map[string]time.Time{}}
		if len(v.State) == 0 {
			v.State = []byte("{}")
		}
		for _, timer := range in.timers {
			v.Timers[timer.name] = min(timer.at, windows.MaxTick).Time()
		}
		for i := range keys {
			if p.Typed && keys[i].Kind() == windows.Datetime {
				v.Datetimes = append(v.Datetimes, i)
			}
		}
		views = append(views, v)
	})
	return views, next, t.Err()
}

// Forget ends the keys of a page. It returns their number, and where the next page begins, or nil.
func (t *Table) Forget(p Page) (n int, next []byte, err error) {
	next = t.each(p, func(key []byte, _ *instance) {
		t.put(key, &instance{})
		n++
	})
	return n, next, t.Err()
}

// selfKey returns self.key for the values of PARTITION BY.
func selfKey(keys []windows.Value) windows.Value {
	if len(keys) == 1 {
		return keys[0]
	}
	return windows.ArrayOf(keys)
}

// maxKeyJSON bounds a key before it is parsed, which takes many times its size. It leaves room for escapes.
const maxKeyJSON = 32 * maxKey

// Values returns the values of PARTITION BY for the key of a view.
func (v *View) Values(op *sql.Actor) ([]windows.Value, error) {
	if len(v.Key) > maxKeyJSON {
		return nil, fmt.Errorf("the key %.100s is longer than %d bytes; use a shorter key", v.Key, maxKey)
	}
	key, ok := jsontext.Parse(v.Key)
	keys := key.Array()
	if len(op.Keys) == 1 {
		keys = []windows.Value{key}
	}
	if !ok || len(keys) != len(op.Keys) {
		return nil, fmt.Errorf("the key %.100s does not fit the %s; give one value for each expression of PARTITION BY, in an array if there are several", v.Key, op.Name())
	}
	for i := range keys {
		if !slices.Contains(v.Datetimes, i) {
			continue
		}
		t, ok := windows.Unset, false
		if keys[i].Kind() == windows.String {
			t, ok = windows.RecognizeTime(keys[i].Str())
		}
		if !ok {
			return nil, fmt.Errorf("the key %.100s has no datetime at the index %d; correct the key or its member 'datetimes'", v.Key, i)
		}
		keys[i] = windows.DatetimeOf(t)
	}
	return keys, nil
}

// Entry is a view that has been checked.
type Entry struct {
	Tuple  []byte
	State  []byte
	Timers map[string]time.Time
}

// Entry checks a view against the limits of an actor.
func (v *View) Entry(op *sql.Actor) (Entry, error) {
	keys, err := v.Values(op)
	if err != nil {
		return Entry{}, err
	}
	var state bytes.Buffer
	if len(v.State) > 0 && (json.Compact(&state, v.State) != nil || state.Bytes()[0] != '{' || state.Len() > sql.MaxActorState) {
		return Entry{}, fmt.Errorf("the state of the key %.100s must be a JSON object of at most %d KiB", v.Key, sql.MaxActorState>>10)
	}
	e := Entry{op.AppendKey(nil, keys), bytes.TrimPrefix(state.Bytes(), []byte("{}")), v.Timers}
	if len(e.Tuple) > maxKey || len(v.Timers) > sql.MaxActorTimers {
		return e, fmt.Errorf("the key %.100s is longer than %d bytes, or has more than %d timers", v.Key, maxKey, sql.MaxActorTimers)
	}
	for name := range v.Timers {
		if name == "" || len(name) > sql.MaxTimerName {
			return e, fmt.Errorf("a timer of the key %.100s has no name, or a name of more than %d bytes", v.Key, sql.MaxTimerName)
		}
	}
	return e, nil
}

// Start gives a key its starting state in a dry run that begins at a time.
func (t *Table) Start(op *sql.Actor, v *View, now windows.Tick) error {
	e, err := v.Entry(op)
	if err != nil {
		return err
	}
	return t.Set(e, now, windows.Unset, 0)
}

// Set replaces the state and the timers of a key. Its state_ttl counts from now, and no timer fires before the
// time earliest. since is an offset of the device log at which the key's device existed, or 0.
func (t *Table) Set(e Entry, now, earliest windows.Tick, since int64) error {
	in := instance{lastRow: now, since: since, state: e.State}
	for name, at := range e.Timers {
		in.setTimer(timer{at: max(windows.TickOf(at), earliest), name: name})
	}
	t.put(e.Tuple, &in)
	return t.Err()
}
