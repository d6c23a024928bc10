package query

import (
	"bytes"
	"encoding/hex"
	"errors"
	"fmt"
	"testing"

	"github.com/gemello/gemello/device"
)

// sent returns groups as another process gets them.
func sent(t testing.TB, q *Query, g *Groups) *Groups {
	t.Helper()
	b, err := g.AppendBinary(nil)
	if err != nil {
		t.Fatal(err)
	}
	if g.Size() < len(b) {
		t.Errorf("%s: groups of %d bytes say that they have %d at most", q, len(b), g.Size())
	}
	got, err := q.DecodeGroups(b)
	if err != nil {
		t.Fatalf("%s: %v", q, err)
	}
	return got
}

func mustParse(t testing.TB, text string) *Query {
	t.Helper()
	q, err := Parse(text)
	if err != nil {
		t.Fatal(err)
	}
	return q
}

// all returns the rows of groups.
func all(g *Groups) string {
	var rows []byte
	g.Rows("", false, MaxGroups, func(row []byte) { rows = append(append(rows, row...), '\n') })
	return string(rows)
}

func TestGroupsAreReadAsTheyWereWritten(t *testing.T) {
	const columns = "COUNT() AS n, AVG(v) AS avg, SUM(v) AS sum, MIN(v) AS min, MAX(v) AS max"
	for _, c := range []struct{ text, want, bytes string }{
		{
			"SELECT k, " + columns + " FROM devices GROUP BY k", `{"n":1,"min":"b","max":"b"}
{"k":"x","n":3,"avg":1.25,"sum":2.5,"min":0.5,"max":2}
{"k":1.0,"n":1,"avg":-3,"sum":-3,"min":-3,"max":-3}
{"k":{"a":[1]},"n":1}
`, "",
		},
		{"SELECT " + columns + " FROM devices", `{"n":6,"avg":-0.16666666666666666,"sum":-0.5,"min":-3,"max":2}
`, ""},
		{"SELECT COUNT() AS n FROM devices WHERE k = 'none'", `{"n":0}
`, "01010000"},
		{"SELECT k, COUNT() AS n, MAX(v) AS m FROM devices WHERE k = 'x' GROUP BY k", `{"k":"x","n":3,"m":2}
`, "010103227822000103040132"},
		{"SELECT k, COUNT() AS n, MAX(v) AS m FROM devices WHERE v = 'a' GROUP BY k", `{"k":"x","n":1,"m":"a"}
`, "01010322782200010104032261" + "22"},
		{"SELECT k, SUM(v) AS s FROM devices WHERE v = 0.5 GROUP BY k", `{"k":"x","s":0.5}
`, "0101032278220003" + "01" + "000000000000e03f" + "0000000000000000"},
	} {
		q := mustParse(t, c.text)
		g := q.NewGroups()
		for _, row := range []JSON{`{"k":"x","v":0.5}`, `{"k":"x","v":2}`, `{"k":"x","v":"a"}`, `{"k":1.0,"v":-3}`, `{"v":"b"}`, `{"k":{"a":[1]},"v":null}`} {
			if q.Match(row) {
				if err := g.Add(row); err != nil {
					t.Fatal(err)
				}
			}
		}
		if got := all(sent(t, q, g)); got != all(g) {
			t.Errorf("%s\nbefore %safter %s", q, all(g), got)
		}
		if got := all(g); got != c.want {
			t.Errorf("%s\ngot  %swant %s", q, got, c.want)
		}
		b, _ := g.AppendBinary(nil)
		if c.bytes != "" && hex.EncodeToString(b) != c.bytes {
			t.Errorf("%s: other versions expect %s, not %x", q, c.bytes, b)
		}
		for n := range b {
			if _, err := q.DecodeGroups(b[:n]); !errors.Is(err, device.ErrCorrupt) {
				t.Errorf("%s: %d of %d bytes: %v", q, n, len(b), err)
			}
		}
	}
}

func TestTooManyGroupsAreRefusedWhereverTheyComeFrom(t *testing.T) {
	q := mustParse(t, "SELECT k, COUNT() AS n FROM devices GROUP BY k")
	half := func(from int) *Groups {
		g := q.NewGroups()
		for i := range MaxGroups/2 + 1 {
			if err := g.Add(JSON(fmt.Sprintf(`{"k":%d}`, from+i))); err != nil {
				t.Fatal(err)
			}
		}
		return sent(t, q, g)
	}
	if err := half(0).Merge(half(MaxGroups)); !errors.Is(err, ErrGroups) {
		t.Errorf("%v, want ErrGroups", err)
	}
}

func TestAQueryIsReadAsItWasSent(t *testing.T) {
	long := append(append([]byte("SELECT * FROM devices WHERE a = '"), bytes.Repeat([]byte{1}, MaxText-40)...), '\'')
	for _, text := range []string{string(long), "SELECT TOP 3 k, COUNT() FROM devices WHERE NOT a IN [1, 'x'] GROUP BY k"} {
		q := mustParse(t, text)
		b, err := q.MarshalBinary()
		if err != nil {
			t.Fatal(err)
		}
		var got Query
		if err := got.UnmarshalBinary(b); err != nil || got.String() != q.String() {
			t.Errorf("%.80s: %v", text, err)
		}
	}
	if err := new(Query).UnmarshalBinary([]byte("SELECT")); !errors.Is(err, device.ErrArgument) {
		t.Error(err)
	}
}

func FuzzDecodeGroups(f *testing.F) {
	queries := []*Query{
		mustParse(f, "SELECT k, COUNT() AS n, SUM(v) AS s, MIN(v) AS m FROM devices GROUP BY k"),
		mustParse(f, "SELECT AVG(v) AS a, MAX(v) AS m FROM devices"),
	}
	for i, q := range queries {
		g := q.NewGroups()
		for _, row := range []JSON{`{"k":"x","v":0.5}`, `{"v":"b"}`, `{"k":[1],"v":7}`} {
			if err := g.Add(row); err != nil {
				f.Fatal(err)
			}
		}
		b, _ := g.AppendBinary(nil)
		f.Add(i == 0, b)
	}
	f.Fuzz(func(t *testing.T, grouped bool, b []byte) {
		q := queries[1]
		if grouped {
			q = queries[0]
		}
		g, err := q.DecodeGroups(b)
		if err != nil {
			return
		}
		if got, want := all(sent(t, q, g)), all(g); got != want {
			t.Errorf("%x: %s, then %s", b, want, got)
		}
		if err := q.NewGroups().Merge(g); err != nil {
			t.Error(err)
		}
	})
}
