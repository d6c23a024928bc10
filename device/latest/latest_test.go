package latest

import (
	"bytes"
	"encoding/json"
	"fmt"
	"reflect"
	"slices"
	"strings"
	"testing"

	"github.com/gemello/gemello/internal/jsonscan"
)

// merged applies messages that arrive one millisecond apart.
func merged(messages ...string) (v Values) {
	var m Merger
	for i, message := range messages {
		if next, ok := m.Merge(v, 1, []byte(message), int64(i+1)); ok {
			v = slices.Clone(next)
		}
	}
	return v
}

func whole(v Values) string {
	text, _ := v.Find(nil)
	return text
}

// manyFields returns the members prefix0 to prefixN-1 without braces.
func manyFields(prefix string, n int, value string) string {
	members := make([]string, n)
	for i := range members {
		members[i] = fmt.Sprintf(`"%s%d":%s`, prefix, i, value)
	}
	return strings.Join(members, ",")
}

func TestRules(t *testing.T) {
	for name, c := range map[string]struct {
		messages []string
		want     string
	}{
		"partial messages":     {[]string{`{"b":1,"g":{"x":1,"y":2}}`, `{"a":"on","g":{"y":30}}`}, `{"a":"on","b":1,"g":{"x":1,"y":30}}`},
		"null is a value":      {[]string{`{"a":1,"g":{"x":1}}`, `{"a":null,"g":null}`}, `{"a":null,"g":null}`},
		"arrays are replaced":  {[]string{`{"a":[1,2,3]}`, `{"a":[ {"s": "x y"} ]}`}, `{"a":[{"s":"x y"}]}`},
		"value becomes object": {[]string{`{"a":1,"ab":2}`, `{"a":{"b":{"c":2}}}`}, `{"a":{"b":{"c":2}},"ab":2}`},
		"empty object":         {[]string{`{"a":1}`, `{"a":{},"b":{}}`}, `{"a":1}`},
		"array of events":      {[]string{` [{"a":1,"b":1}, 7, {"a":2}]`}, `{"a":2,"b":1}`},
		"lines":                {[]string{"{\"a\":1,\"b\":1}\r\n{\"a\":2}\n"}, `{"a":2,"b":1}`},
		"mark and zero bytes":  {[]string{"\xef\xbb\xbf{\"a\":1}\x00\x00"}, `{"a":1}`},
		"names":                {[]string{`{"a.b":1,"a":{"b":2},"A":3,"":4,"\u0041":5,"q\"\u0000":6}`}, `{"":4,"A":5,"a":{"b":2},"a.b":1,"q\"\u0000":6}`},
		"digits are kept":      {[]string{`{"n":12345678901234567890,"f":1.50E+3}`}, `{"f":1.50E+3,"n":12345678901234567890}`},
		"not UTF-8":            {[]string{"{\"\xff\":\"\xb0C\"}"}, "{\"\ufffd\":\"\ufffdC\"}"},
		"invalid messages":     {[]string{`{"a":1}`, `{"a":2,`, `{"a":3}x`, `{"a":04}`, `{"a":5,}`, `[{"a":6}`, `{"a":7,"b":nan}`, `8`, ``}, `{"a":1}`},
	} {
		if v := merged(c.messages...); whole(v) != c.want || v.Truncated() {
			t.Errorf("%s: got %s (truncated: %v), want %s", name, whole(v), v.Truncated(), c.want)
		}
	}
}

func TestEachFieldHasTheTimeOfItsMessage(t *testing.T) {
	f := merged(`{"a":1,"b":1}`, `{"b":1}`).Fields()
	if len(f) != 2 || f[0].Time.UnixMilli() != 1 || f[1].Time.UnixMilli() != 2 {
		t.Errorf("got %v", f)
	}
}

func TestWhatExceedsALimitLeavesNoOldValue(t *testing.T) {
	for _, message := range []string{
		`{"a":"` + strings.Repeat("x", MaxValue) + `","b":2}`,
		`{"a":[` + strings.Repeat("1,", MaxValue) + `1],"b":2}`,
		`{"a":{"` + strings.Repeat("x", MaxPath) + `":1},"b":2}`,
		`{"a":` + strings.Repeat(`{"a":`, MaxDepth) + "1" + strings.Repeat("}", MaxDepth) + `,"b":2}`,
	} {
		if v := merged(`{"a":1}`, message); whole(v) != `{"b":2}` || !v.Truncated() {
			t.Errorf("%.30s: got %.80s (truncated: %v)", message, whole(v), v.Truncated())
		}
	}
}

func TestJunkNamesLockNothingOut(t *testing.T) {
	for _, value := range []string{"1", `"` + strings.Repeat("x", 500) + `"`} {
		v := merged(`{"known":1}`, "{"+manyFields("junk", 2000, value)+`,"known":22}`, `{"new":3}`)
		known, _ := v.Find([]string{"known"})
		added, _ := v.Find([]string{"new"})
		if known != "22" || added != "3" || !v.Truncated() || !v.Valid() || len(v.Fields()) > MaxFields {
			t.Errorf("known is %q and new is %q among %d fields in %d bytes", known, added, len(v.Fields()), len(v))
		}
		var m Merger
		if v, _ = m.Merge(v, 1, []byte(`{"new":4}`), 3+truncatedFor); v.Truncated() {
			t.Error("the values are still marked as truncated a day later")
		}
	}
}

func TestTheLeastRecentlyUpdatedFieldIsEvicted(t *testing.T) {
	v := merged(`{"first":1}`, `{"second":1}`, "{"+manyFields("f", MaxFields-2, "1")+"}", `{"first":2}`, `{"new":1}`)
	if text := whole(v); strings.Contains(text, "second") || len(v.Fields()) != MaxFields {
		t.Errorf("got %s", text)
	}
}

func TestAPeriodBeginsWithoutValues(t *testing.T) {
	var m Merger
	old := merged(`{"a":1}`)
	if v, _ := m.Merge(old, 3, []byte(`{"b":1}`), 5); whole(v.In(3)) != `{"b":1}` || old.In(2) != nil {
		t.Errorf("got %s", whole(v))
	}
}

// mergeTrees is the model of a merge within the limits.
func mergeTrees(into, from map[string]any) {
	for name, value := range from {
		object, ok := value.(map[string]any)
		if !ok {
			into[name] = value
			continue
		}
		below, _ := into[name].(map[string]any)
		if below == nil {
			below = map[string]any{}
		}
		if mergeTrees(below, object); len(below) > 0 {
			into[name] = below
		}
	}
}

func decode(text []byte) (tree map[string]any, err error) {
	d := json.NewDecoder(bytes.NewReader(text))
	d.UseNumber()
	err = d.Decode(&tree)
	return tree, err
}

func FuzzMerge(f *testing.F) {
	f.Add([]byte(`{"a":{"b":1,"c":[1, "\" x"]},"d":"\ud83d\ude00"}`), []byte(`{"a":{"b":{"x":-0.5e3}},"d":null}`))
	f.Add([]byte("{"+manyFields("a", 300, "true")+"}"), []byte(`[{"a1":{"b":false}},{"\u00e9":""}]`))
	f.Fuzz(func(t *testing.T, first, second []byte) {
		v := merged(string(first), string(second))
		if text := whole(v); !v.Valid() || len(v.Fields()) > MaxFields || text != "" && !json.Valid([]byte(text)) {
			t.Fatalf("invalid values %q", v)
		}
		if Values(first).Valid() {
			whole(first)
		}
		want := map[string]any{}
		for _, message := range [][]byte{first, second} {
			tree, err := decode(message)
			// The model cannot follow repeated names, of which encoding/json keeps only the last.
			again, _ := json.Marshal(tree)
			if err != nil || !json.Valid(message) || v.Truncated() || bytes.Count(again, []byte(":")) != bytes.Count(message, []byte(":")) ||
				bytes.Count(message, []byte("[")) > jsonscan.MaxDepth/4 || bytes.Contains(message, []byte(`\u003`)) {
				return
			}
			mergeTrees(want, tree)
		}
		if got, _ := decode([]byte(whole(v))); len(got)+len(want) > 0 && !reflect.DeepEqual(got, want) {
			t.Fatalf("got %v, want %v", got, want)
		}
	})
}

var readings = [][]byte{
	[]byte(`{"ts":"2026-01-02T03:04:05.678Z","temperature":21.53,"humidity":48.2,"battery":97,"status":"running"}`),
	[]byte(`{"ts":"2026-01-02T03:05:05.112Z","temperature":21.6,"humidity":48.15,"battery":96,"status":"running"}`),
}

func TestAMergeAllocatesNothing(t *testing.T) {
	var m Merger
	v := merged(string(readings[0]))
	message := []byte(`{"temperature":21.6,"unit":"\u00b0C","gps":{"fix":[1, 2]}}`)
	if n := testing.AllocsPerRun(10, func() { m.Merge(v, 1, message, 2) }); n > 0 {
		t.Errorf("%v allocations", n)
	}
}

func BenchmarkMerge(b *testing.B) {
	var m Merger
	var v Values
	for i := 0; b.Loop(); i++ {
		next, _ := m.Merge(v, 1, readings[i%2], int64(i))
		v = append(v[:0], next...)
	}
}

func BenchmarkMergeJunk(b *testing.B) {
	var m Merger
	message := []byte("{" + manyFields("j", 22_000, "1") + "}")
	v := merged(string(message))
	for b.Loop() {
		m.Merge(v, 1, message, 2)
	}
}
