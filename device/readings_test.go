package device

import (
	"fmt"
	"reflect"
	"testing"
)

func TestReadingsHaveTheStoredForm(t *testing.T) {
	one := Readings(nil).Append(1767348000000, []byte(`{"t":21.0}`))
	if string(one) != "[1767348000000,{\"t\":21.0}]\n" {
		t.Fatalf("stored as %q", one)
	}
	for text, want := range map[string]string{
		string(one):                   `single 1767348000000 {"t":21.0} ;`,
		string(one) + "[0,{}]\n":      `1767348000000 {"t":21.0} ;0 {} ;`,
		"\"no CSV\"\n":                `0  "no CSV";`,
		NoReadings:                    "",
		"[12,{\"cut\n":                `0  "the stored reading is malformed";`,
		"[99999999999999999999,{}]\n": `0  "the stored reading is malformed";`,
	} {
		got := ""
		if _, ok := Readings(text).Single(); ok {
			got = "single "
		}
		for r := range Readings(text).All() {
			got += fmt.Sprintf("%d %s %s;", r.Time, r.JSON, r.Error)
		}
		if got != want {
			t.Errorf("%q: got %s, want %s", text, got, want)
		}
	}
}

func TestAReadingKeepsItsMarks(t *testing.T) {
	t.Parallel()
	for line, want := range map[string]Reading{
		`[5,{"a":[1]},["t"]]`:        {Time: 5, JSON: []byte(`{"a":[1]}`), Unfit: []byte(`["t"]`)},
		`[0,{"a":1,"b":2},[],12]`:    {JSON: []byte(`{"a":1,"b":2}`), FirstField: 12},
		`[0,{"b":2},["a},[","t"],1]`: {JSON: []byte(`{"b":2}`), Unfit: []byte(`["a},[","t"]`), FirstField: 1},
		`[0,{"x":[{},["t"]]}]`:       {JSON: []byte(`{"x":[{},["t"]]}`)},
	} {
		if got, _ := Readings(line + "\n").Single(); !reflect.DeepEqual(got, want) {
			t.Errorf("%s is read as %s, %s and %d", line, got.JSON, got.Unfit, got.FirstField)
		}
		if got := Readings(nil).AppendReading(want); string(got) != line+"\n" {
			t.Errorf("%s is stored as %s", line, got)
		}
	}
	for _, line := range []string{`[0,{},1]`, `[0,{},["t]]`, `[0,["t"]]`, `[0,123]`, `[0,{},[],99999999999999999999]`} {
		if _, ok := Readings(line + "\n").Single(); ok {
			t.Errorf("%s is accepted", line)
		}
	}
	r := Reading{Unfit: []byte(`["Temp","a\"b"]`)}
	if !r.IsUnfit("tEMP") || !r.IsUnfit(`a"b`) || r.IsUnfit("a") || (Reading{}).IsUnfit("temp") {
		t.Error("IsUnfit is wrong")
	}
}

func FuzzReadings(f *testing.F) {
	f.Add([]byte("[1,{}]\n\"error\"\n[]\n[1,{},[\"t\"],1]\n"))
	f.Add([]byte("{\"shared\":{\"a\":1},\"fields\":{},\"type\":\"t\"}\n[1,{}]\n"))
	f.Fuzz(func(t *testing.T, b []byte) {
		Readings(b).Single()
		for r := range Readings(b).All() {
			if (len(r.JSON) == 0) == (len(r.Error) == 0) || r.Time < 0 {
				t.Errorf("%q has the line %+v", b, r)
			}
		}
	})
}
