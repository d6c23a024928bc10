package mapping

import (
	"encoding/json"
	"errors"
	"fmt"
	"strings"
	"testing"
)

func compiled(t testing.TB, s Spec) *Pattern {
	t.Helper()
	p, err := Compile(s)
	if err != nil {
		t.Fatal(err)
	}
	return p
}

// partsOf returns each sensor's message as NAME=BODY, and then the rest. It refuses the sensor "refused".
func partsOf(t testing.TB, s *Split) (parts []string) {
	t.Helper()
	var refused []int
	for i := range s.Len() {
		if s.Name(i) == "refused" {
			refused = append(refused, i)
			continue
		}
		m, err := s.Telemetry(i, Converter{WrapValues: true})
		if err != nil {
			t.Fatal(err)
		}
		parts = append(parts, s.Name(i)+"="+string(m.Body))
	}
	if rest, ok := s.Rest(refused); ok {
		parts = append(parts, "rest="+string(rest.Payload))
	}
	return parts
}

func TestEachSensorGetsOnlyItsElements(t *testing.T) {
	t.Parallel()
	for _, c := range []struct {
		rule, nameFrom, each, payload, want string
		problem                             error
	}{
		{"one sensor keeps the bytes", "t.m", "", ` {"t": {"m":"a"},"v":nan}`, `a= {"t": {"m":"a"},"v":nan}`, nil},
		{"a member's name can have a dot", "t.m", "", `{"t":1,"t.m":"a"}`, `a={"t":1,"t.m":"a"}`, nil},
		{"escapes are decoded", "n", "", `{"\u006e":"K\u00fcche"}`, `Küche={"\u006e":"K\u00fcche"}`, nil},
		{"numbers keep their digits", "n", "", `[{"n":9007199254740993}, {"n":2},{"n":"2"} ]`,
			`9007199254740993=[{"n":9007199254740993}] 2=[{"n":2},{"n":"2"}]`, nil},
		{"lines stay lines", "n", "", "\ufeff{\"n\":1}\r\n{\"n\":2}\n{\"n\":1}\n\x00", "1={\"n\":1}\n{\"n\":1} 2={\"n\":2}", nil},
		{"outer members are repeated", "n", "d.m", `{"a":1,"d":{"m":[{"n":1},{"n":2},{"n":1,"a":3}]},"z":"]"}`,
			`1={"a":1,"d":{"m":[{"n":1},{"n":1,"a":3}]},"z":"]"} 2={"a":1,"d":{"m":[{"n":2}]},"z":"]"}`, nil},
		{"each line has its own outer members", "n", "m", `{"m":[{"n":1},{"n":2}],"a":1}` + "\n" + `{"a":2,"m":[{"n":1}]}`,
			`1={"m":[{"n":1}],"a":1}` + "\n" + `{"a":2,"m":[{"n":1}]} 2={"m":[{"n":2}],"a":1}`, nil},
		{"an array can have several batches", "n", "m", `[{"m":[{"n":1},{"n":2},{"n":1}]},{"n":1},{"a":1,"m":[]},{"m":[{"n":2}]}]`,
			`1=[{"m":[{"n":1},{"n":1}]},{"n":1}] 2=[{"m":[{"n":2}]},{"m":[{"n":2}]}] rest=[{"a":1,"m":[]}]`, nil},
		{"a message without the array is one element", "n", "m", `{"n":2}`, `2={"n":2}`, nil},
		{"nan costs no reading", "n", "", `[{"n":1,"v":NaN},{"n":2}]`, `1=[{"n":1,"v":null}] 2=[{"n":2}]`, nil},
		{"the rest keeps its order", "n", "m", `{"n":"outer","m":[{"n":"refused"},7,{"n":1},{"n":null},{"n":""},{}]}`,
			`1={"n":"outer","m":[{"n":1}]} rest={"n":"outer","m":[{"n":"refused"},7,{"n":null},{"n":""},{}]}`, ErrNoName},
		{"without a sensor, the rest is the original", "n", "", `[ {"n":"refused"}, {} ]`, `rest=[ {"n":"refused"}, {} ]`, ErrNoName},
		{"an empty batch is kept", "n", "m", `{"m":[ ]}`, `rest={"m":[ ]}`, nil},
		{"a truncated batch is kept", "n", "", `[{"n":1},{"n"`, `rest=[{"n":1},{"n"`, ErrNotJSON},
	} {
		s, _ := compiled(t, Spec{Template: "#", NameFrom: NameParts{c.nameFrom}, Each: c.each}).Split(Publication{Topic: "t", Payload: []byte(c.payload)})
		if got := strings.Join(partsOf(t, &s), " "); got != c.want || !errors.Is(s.Problem, c.problem) {
			t.Errorf("%s:\ngot  %s (%v)\nwant %s", c.rule, got, s.Problem, c.want)
		}
	}
}

func TestTopicsNameSensorsAndTheirBareValues(t *testing.T) {
	t.Parallel()
	long := strings.Repeat("x", MaxName+1)
	for _, c := range []struct{ template, topic, want string }{
		{"z/{deviceId...}", "z/floor1/kitchen", `floor1/kitchen={"z":1}`},
		{"z/{deviceId...}", "z/floor1/kitchen/availability", ""},
		{"z/{deviceId...}", "z/bridge/state", ""},
		{"z/{deviceId...}", "other", ""},
		{"z/{deviceId...}", "z/" + long, "rest=1"},
		{"z/{deviceId...}/+", "z/floor/1/state", `floor/1={"state":1}`},
		{"{deviceId}/#", "porch/sensor/humidity/state", `porch={"humidity":1}`},
		{"s/{deviceId}/#", "s/1/emeter/1/power", `1={"emeter_1_power":1}`},
	} {
		p := compiled(t, Spec{Template: c.template, Ignore: []string{"z/bridge/#", "z/{deviceId...}/availability"}})
		got := ""
		if s, ok := p.Split(Publication{Topic: c.topic, Payload: []byte("1")}); ok {
			got = strings.Join(partsOf(t, &s), " ")
		}
		if got != c.want {
			t.Errorf("%.40s: got %.80s, want %s", c.topic, got, c.want)
		}
	}
}

func TestABatchExpandsWithinItsLimitAndLosesNothing(t *testing.T) {
	t.Parallel()
	elements := make([]string, 5000)
	for i := range elements {
		elements[i] = fmt.Sprintf(`{"n":%d}`, i)
	}
	payload := `{"outer":"` + strings.Repeat("x", 100_000) + `","m":[` + strings.Join(elements, ",") + "]}"
	s, _ := compiled(t, Spec{Template: "#", NameFrom: NameParts{"n"}, Each: "m"}).Split(Publication{Topic: "t", Payload: []byte(payload)})
	all := strings.Join(partsOf(t, &s), "")
	if n := strings.Count(all, `"n"`); n != len(elements) || len(all) > maxExpansion+len(payload) || !errors.Is(s.Problem, ErrExpansion) {
		t.Errorf("%d elements in %d bytes: %v", n, len(all), s.Problem)
	}
}

func TestANameInTheTopicAllocatesNothing(t *testing.T) {
	p, m := compiled(t, Spec{Template: "z/{deviceId}"}), Publication{Topic: "z/cellar", Payload: []byte(`{"t":1}`)}
	if n := testing.AllocsPerRun(100, func() {
		if s, ok := p.Split(m); !ok || !s.Whole() {
			t.Fatal("the message is not wholly the sensor's")
		}
	}); n != 0 {
		t.Errorf("%v allocations", n)
	}
}

func TestSpecErrorsSayWhatToWrite(t *testing.T) {
	t.Parallel()
	for want, s := range map[string]Spec{
		"is empty":         {NameFrom: NameParts{"n"}},
		"write {deviceId}": {Template: "a/#"},
		"already":          {Template: "{deviceId}", NameFrom: NameParts{"{deviceId}"}},
		"no placeholder":   {Template: "{deviceId}", NameFrom: NameParts{"{n}"}},
		"--each requires":  {Template: "{deviceId}", Each: "m"},
		"the prefix":       {Template: "{deviceId}", Prefix: "a b"},
		"with dots":        {Template: "a", NameFrom: NameParts{"m[0].n"}},
		"topic to ignore":  {Template: "{deviceId}", Ignore: []string{"#/set"}},
	} {
		if _, err := Compile(s); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%+v: got %v, want %q", s, err, want)
		}
	}
}

// A sensor's message is valid JSON that names only that sensor, and no element is lost or repeated.
func FuzzSplit(f *testing.F) {
	f.Add([]byte(`{"t":1,"m":[{"n":1},{"n":"b"},3]}`))
	f.Add([]byte("{\"m\":[{\"n\":1,\"v\":nan}]}\n{\"n\":2}"))
	p := compiled(f, Spec{Template: "#", NameFrom: NameParts{"n"}, Each: "m"})
	f.Fuzz(func(t *testing.T, payload []byte) {
		s, _ := p.Split(Publication{Topic: "t", Payload: payload})
		elements := len(s.unnamed)
		for i := range s.Len() {
			m, err := s.Telemetry(i, Converter{})
			again, _ := p.Split(Publication{Topic: "t", Payload: m.Body})
			if err != nil || again.Problem != nil || again.Len() != 1 || again.Name(0) != s.Name(i) || (json.Valid(payload) && !json.Valid(m.Body)) {
				t.Fatalf("%q gets %q: %v, %v", s.Name(i), m.Body, err, again.Problem)
			}
			elements += countElements(&again)
		}
		if elements != countElements(&s) {
			t.Fatalf("the parts have %d of %d elements", elements, countElements(&s))
		}
	})
}

// countElements leaves out SenML's records of base fields, which become part of other records.
func countElements(s *Split) (n int) {
	for i := range s.batch.Elements {
		if !s.batch.Elements[i].IsBase() {
			n++
		}
	}
	return n
}

func TestClearingARetainedMessageNamesNoSensor(t *testing.T) {
	t.Parallel()
	p := compiled(t, Spec{Template: "z/{deviceId}"})
	for payload, want := range map[string]bool{"": false, "{}": true} {
		if _, got := p.Split(Publication{Topic: "z/old", Payload: []byte(payload), Retain: true}); got != want {
			t.Errorf("the payload %q is a sensor's: %t", payload, got)
		}
	}
}
