package corrections

import (
	"encoding/json"
	"math/rand/v2"
	"strings"
	"testing"

	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/persistence/history"
	"github.com/gemello/gemello/windows"
)

func choose(t *testing.T, from, to int64, fields []Field, rows ...history.Row) Correction {
	t.Helper()
	c := Chooser{Correction: Correction{Fields: fields}, Times: windows.SpanOfMillis(from, to)}
	for i := range rows {
		if err := c.Add(&rows[i]); err != nil {
			t.Fatal(err)
		}
	}
	return c.Correction
}

// shown returns the lines that a query sees.
func shown(readings device.Readings) string {
	var out device.Readings
	for r := range readings.All() {
		out = out.AppendReading(r)
	}
	return strings.Join(strings.Fields(string(out)), " ")
}

func TestACorrectionChangesOnlyWhatItNames(t *testing.T) {
	void := func(name string) []Field { return []Field{{Name: name}} }
	set := func(name, value string) []Field { return []Field{{Name: name, Value: json.RawMessage(value)}} }

	for _, c := range []struct {
		readings, body string
		fields         []Field
		want           string
	}{
		{readings: `[5,{"e":1.0},[],1,"m"]`, want: ""},
		{readings: `[4,{"e":1}] [5,{"e":2}] [6,{"e":3}]`, want: `[4,{"e":1}] [6,{"e":3}]`},
		{readings: `[5,{"x":1,"e":2},[],2,"m"]`, fields: void("X"), want: `[5,{"e":2},[],1,"m"]`},
		{readings: `[5,{"x":1,"e":2},[],2,"m"]`, fields: void("e"), want: `[5,{"x":1},[],0,"m"]`},
		{readings: `[5,{"x":1},["e"],0,"m"]`, fields: set("e", "7"), want: `[5,{"x":1,"e":7},[],2,"m"]`},
		{body: `{"gps": {"lat": 1, "lon": 2}}`, fields: set("gps.lat", "3"), want: `[0,{"gps":{"lat":3,"lon":2}}]`},
		{body: `[{"e":1},{"f":2}]`, fields: set("e", `"a"`), want: `[0,{"e":"a"}] [0,{"f":2}]`},
		{body: "not JSON", want: ""},
	} {
		row := history.Row{Time: 5, Body: []byte(c.body)}
		for _, line := range strings.Fields(c.readings) {
			row.Readings = append(row.Readings, line+"\n"...)
		}
		original := string(row.Readings)

		list := List{choose(t, 5, 6, c.fields, row)}
		row.Readings = list.Apply(&row)
		if got := shown(row.Readings); got != c.want || !device.Readings(row.Readings).IsCorrected() {
			t.Errorf("%s%s becomes %s, want %s", c.readings, c.body, row.Readings, c.want)
		}

		if again := list.Apply(&row); string(again) != string(row.Readings) {
			t.Errorf("a second application gives %s for %s", again, row.Readings)
		}
		if undone := List(nil).Apply(&row); string(undone) != original {
			t.Errorf("the undo gives %q for %q", undone, original)
		}
	}
}

func TestAVoidKeepsItsReadingsWhenTheirTimesChange(t *testing.T) {
	for seed := range uint64(100) {
		random := rand.New(rand.NewPCG(seed, 0))

		var rows []history.Row
		var chosen []bool
		for i := range int64(30) {
			at := 1 + random.Int64N(10)
			rows = append(rows, history.Row{Time: 100 + i/3, Offset: i, Partition: -random.Int32N(2), Readings: device.Readings(nil).Append(at, []byte("{}"))})
			chosen = append(chosen, at >= 3 && at < 9)
		}
		list := List{choose(t, 3, 9, nil, rows[:20]...)}

		for i, row := range rows {
			row.Readings = device.Readings(nil).Append(5, []byte("{}")) // a reread moves every reading into the range
			if got, want := list.Apply(&row).IsVoided(), chosen[i] && i < 20; got != want {
				t.Fatalf("seed %d: row %d is voided: %t", seed, i, got)
			}
		}
	}
}

func TestACorrectionFollowsARenamedField(t *testing.T) {
	row := history.Row{Time: 5, Readings: []byte(`[5,{"raw":9,"wh":9000},[],2,"m"]` + "\n")}
	list := List{choose(t, 5, 6, []Field{{Name: "wh", Value: json.RawMessage("12")}}, row)}

	for reread, want := range map[string]string{
		`[5,{"raw":9,"wh":90},[],2,"m"]`:       `[5,{"raw":9,"wh":12},[],2,"m"]`,
		`[5,{"raw":9,"energy":9000},[],2,"m"]`: `[5,{"raw":9,"energy":12},[],2,"m"]`,
		`[5,{"raw":9,"kwh":9},[],2,"m"]`:       `[5,{"raw":9,"kwh":0.012},[],2,"m"]`,
		`[5,{"raw":9,"mj":32.4},[],2,"m"]`:     `[5,{"raw":9},[],0,"m"]`, // 12 has another unit
	} {
		row.Readings = []byte(reread + "\n")
		if got := shown(list.Apply(&row)); got != want {
			t.Errorf("%s becomes %s, want %s", reread, got, want)
		}
	}
}

func FuzzApply(f *testing.F) {
	f.Add([]byte(`[5,{"e":{"f":1}},["u"],1,"m"]`+"\n"), []byte(`[{"e":1}]`), "e.f")

	f.Fuzz(func(t *testing.T, readings, body []byte, field string) {
		row := history.Row{Time: 5, Readings: readings, Body: body}
		c := Chooser{Correction: Correction{Fields: []Field{{Name: field}}}, Times: windows.SpanOfMillis(1, 100)}
		if c.Add(&row) != nil {
			return
		}

		corrected := List{c.Correction}.Apply(&row)
		if want := device.Readings(readings).Original(); !want.IsCorrected() && string(corrected.Original()) != string(want) {
			t.Errorf("%q has the original %q", corrected, want)
		}
	})
}

func TestACorrectionReachesTheFieldsThatARereadMakesOfIt(t *testing.T) {
	for _, c := range []struct{ body, value, reread, want string }{
		{`{"wh":9000000,"w":40}`, "102000", `[0,{"wh":9000000,"w":40,"kwh":9000.0,"kw":0.04},[],3]`, `[0,{"wh":102000,"w":40,"kwh":102.0,"kw":0.04},[],3]`},
		{`{"wh":9000000,"w":40}`, "", `[0,{"wh":9000000,"w":40,"kwh":9000.0,"kw":0.04},[],3]`, `[0,{"w":40,"kw":0.04},[],2]`},
		{`{"wh":0,"w":40}`, "102000", `[0,{"wh":0,"w":40,"kwh":0.0},[],3]`, `[0,{"wh":102000,"w":40}]`},
		{`{"wh":9000000,"w":40}`, "102000", `[0,{"wh":9000000,"w":40,"kw":0.04},[],3]`, `[0,{"wh":102000,"w":40,"kw":0.04},[],3]`},
	} {
		field := Field{Name: "wh"}
		if c.value != "" {
			field.Value = json.RawMessage(c.value)
		}

		row := history.Row{Time: 5, Body: []byte(c.body)}
		list := List{choose(t, 0, 10, []Field{field}, row)}
		row.Readings = []byte(c.reread + "\n")

		if got := shown(list.Apply(&row)); got != c.want {
			t.Errorf("wh=%s and the reread %s give %s, want %s", c.value, c.reread, got, c.want)
		}
	}
}
