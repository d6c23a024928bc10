package devices

import (
	"encoding/json"
	"math"
	"strconv"
	"testing"
)

func TestDelayedReadingsAreOvertakenButNeverLost(t *testing.T) {
	const readings = 10_000
	d := newDelayer(1)
	sent, newest, overtakenBy := 0, 0, map[int]int{}
	for i := 0; i < readings || d.held != nil; i++ {
		for _, reading := range d.pass([]byte(strconv.Itoa(i))) {
			n, _ := strconv.Atoi(string(reading))
			newest = max(newest, n)
			overtakenBy[newest-n]++
			sent++
		}
	}
	if sent != newest+1 || len(overtakenBy) != 2 {
		t.Errorf("%d of %d readings were sent; delays: %v", sent, newest+1, overtakenBy)
	}
	if delayed := overtakenBy[1]; delayed < 300 || delayed > 500 {
		t.Errorf("%d delays in %d readings", delayed, readings)
	}
}

func TestReadingsApproachTheTargetTemperature(t *testing.T) {
	w := newWeather(2)
	w.site = "milan"
	w.target.Store(new(40.0))
	var last struct {
		Site        string
		Temperature float64
	}
	for seq := range int64(60) {
		if err := json.Unmarshal(w.appendReading(nil, "d", seq, t0), &last); err != nil {
			t.Fatal(err)
		}
	}
	if last.Site != "milan" || math.Abs(last.Temperature-40) > 2 {
		t.Errorf("the last reading is %+v, want about 40 degrees in milan", last)
	}
}

func TestMergePatch(t *testing.T) {
	for _, c := range []struct{ from, to, want string }{
		{`{"a":1,"$version":4}`, `{"a":1,"$version":9}`, `{}`},
		{`{"a":1,"b":2}`, `{"b":[3]}`, `{"a":null,"b":[3]}`},
		{`{"a":{"x":1,"y":2}}`, `{"a":{"y":2,"z":3}}`, `{"a":{"x":null,"z":3}}`},
		{`{"a":1}`, `{"a":{"x":1}}`, `{"a":{"x":1}}`},
	} {
		var from, to map[string]any
		if json.Unmarshal([]byte(c.from), &from) != nil || json.Unmarshal([]byte(c.to), &to) != nil {
			t.Fatal("invalid case")
		}
		if got, _ := json.Marshal(mergePatch(from, to)); string(got) != c.want {
			t.Errorf("from %s to %s: patch %s, want %s", c.from, c.to, got, c.want)
		}
	}
}
