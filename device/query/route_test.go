package query

import (
	"strings"
	"testing"

	"github.com/gemello/gemello/device"
)

func TestRouteConditions(t *testing.T) {
	d := &device.Document{Twin: device.NewTwin()}
	if _, err := d.Twin.Apply(&device.TwinChange{Body: []byte(`{"tags":{"Site":"Berlin"},"properties":{"desired":{"rate":5}}}`)}, d.Presence.Updated); err != nil {
		t.Fatal(err)
	}
	if _, err := d.Twin.ApplyReported([]byte(`{"fw":{"ver":"1.2"}}`), d.Presence.Updated); err != nil {
		t.Fatal(err)
	}
	system := map[string]string{"contenttype": "application/json", "connectiondeviceid": "Dev1", "enqueuedtime": "2026-01-02T03:04:05Z", "dt-subject": "comp"}
	properties := map[string]string{"severity": "1", "level": "Storage", "$own": "x", "to": "y",
		"my-prop": "x", "sensor-1": "y", "not-before": "n", "order-id": "o", "app.version": "2"}
	m := &Message{
		System: func(name string) (string, bool) { v, ok := system[name]; return v, ok },
		Property: func(name string) (string, bool) {
			for k, v := range properties {
				if strings.EqualFold(k, name) {
					return v, true
				}
			}
			return "", false
		},
		Body: ` {"Weather":{"Temperature":50,"Time":"2026-03-09T00:00:00Z"},"list":[ {"a":1}, {"a":"B"} ],"n":null,"failed":-nan,"line-1":9,"my-part":{"line-2":7,"a-b-3":8}}`,
		Twin: &Twin{Document: d},
	}
	for _, c := range []struct {
		in   string
		want Verdict
	}{
		{"true", Yes},
		{"IS_NULL($body.failed)", Yes},
		{"", Yes},
		{"TRUE AND NOT false", Yes},
		{"level = 'storage'", Yes},
		{"LEVEL = 'STORAGE' and Severity = '1'", Yes},
		{"severity <= 2", Unknown},
		{"as_number(severity) <= 2", Yes},
		{"as_number(level) <= 2", Unknown},
		{"missing = 'a'", Unknown},
		{"NOT missing = 'a'", Unknown},
		{"IS_DEFINED(missing)", No},
		{"$contentType = 'APPLICATION/JSON'", Yes},
		{"$CONNECTIONDEVICEID = 'dev1'", Yes},
		{"$own = 'X'", Yes}, // no system property: an application property with its $
		{"$enqueuedTime < '2026-01-02T04:04:05.1+01:00'", Yes},
		{"$to = 'y'", Unknown}, // the application property is another
		{"$body.weather.temperature >= 50", Yes},
		{"$BODY.Weather.Temperature < 20", No},
		{"$body.list[1].A = 'b'", Yes},
		{"$body.list[2].a = 'b'", Unknown},
		{"is_null($body.N) AND is_object($body.Weather) AND is_array($body.list) AND is_primitive($body.n)", Yes},
		{"$twin.tags.site = 'berlin'", Yes},
		{"$twin.Properties.Desired.RATE = 5 AND $twin.properties.reported.fw.ver = '1.2'", Yes},
		{"$twin.deviceId = 'x'", Unknown},
		{"STARTS_WITH(level, 'STO') AND ends_with(level, 'AGE') AND CONTAINS(level, 'oRa')", Yes},
		{"INDEX_OF(level, 'R') = 3 AND LENGTH(level) = 7 AND SUBSTRING(level, 1, 2) = 'to' AND CONCAT(LOWER(level), UPPER('x')) = 'storagex'", Yes},
		{"POWER(2, 3) = 8 AND SQUARE(3) = 9 AND SQRT(9) = 3 AND ABS(-1) = 1 AND SIGN(-7) = -1 AND CEILING(1.2) = 2 AND FLOOR(1.8) = 1 AND EXP(0) = 1", Yes},
		{"my-prop = 'x' AND MY-PROP='X'", Yes},
		{"sensor-1 = 'y' AND is_defined(sensor-1)", Yes},
		{"not-before = 'n' AND order-id = 'o' AND NOT is_defined(not-after)", Yes},
		{"app.version = '2' AND [[my-prop]] = 'x'", Yes},
		{"$dt-subject = 'comp'", Yes},
		{"$body.my-part.line-2 = 7 AND $body.my-part.a-b-3 = 8 AND $body.line-1 = 9", Yes},
		{"$body.line-1.x = 1", Unknown},
		{"$body.Weather.Temperature - 1 = 49 AND $body.Weather.Temperature-1 = 49", Yes},
		{"$body.Weather.Temperature-$body.Weather.Temperature = 0", Yes},
		{"$body.Weather.Temperature-length(level)-1.5 = 41.5", Yes},
		{"2*$body.Weather.Temperature-1 = 99 AND ($body.Weather.Temperature-1)*2 = 98", Yes},
		{"NOT-1 = 1", Yes},
		{"as_number(severity)-1 = 0 AND 3-1 = 2", Yes},
		{"SQRT(-1) = 1", Unknown},
		{"1 / 0 = 1", Unknown},
	} {
		r, err := ParseRoute(c.in)
		if err != nil {
			t.Errorf("%s: %v", c.in, err)
			continue
		}
		if got := r.Match(m); got != c.want {
			t.Errorf("%s: %d, want %d", c.in, got, c.want)
		}
		again, err := ParseRoute(r.String())
		if err != nil || again.String() != r.String() {
			t.Errorf("%s is printed as %s: %v", c.in, r, err)
		}
	}
	if _, err := ParseRoute("a = "); err == nil {
		t.Error("half a condition passed")
	}
}

// A hyphen never turns a condition that could be read without names of this kind
// into one that can't.
func FuzzRouteNames(f *testing.F) {
	for _, s := range []string{"a-b-1 = 'x'", "$body.a-1.5 > 2 - b", "NOT-a-f(x)", "$twin.tags.x-1-2 = 3", "not-a.b-c[1] IN [1]", "a- 1", "a-1. = 2"} {
		f.Add(s)
	}
	m := &Message{Body: `{"a":5,"a-1":7}`, Property: func(string) (string, bool) { return "x", true }}
	f.Fuzz(func(t *testing.T, text string) {
		r, err := ParseRoute(text)
		if _, plain := ParseRoute(strings.ReplaceAll(text, "-", " - ")); err != nil {
			if plain == nil && !strings.ContainsAny(text, `'"[`) {
				t.Fatalf("%q: %v, with blanks it can be read", text, err)
			}
			return
		}
		again, err := ParseRoute(r.String())
		if err != nil || again.String() != r.String() {
			t.Fatalf("%q is printed as %q, then as %v: %v", text, r, again, err)
		}
		if r.Match(m) != again.Match(m) {
			t.Fatalf("%q and %q differ", text, r)
		}
	})
}

func TestABodyThatIsNoJSONIsUndefined(t *testing.T) {
	r, err := ParseRoute("is_defined($body.a) OR is_defined($body.b)")
	if err != nil {
		t.Fatal(err)
	}
	for _, body := range []string{"", "x", "{", `{"a"`, `{"a":`, `{"a":}`, `{a:1}`, `[1]`, `{"x":{"a":1}`, `{"\q":1,"a":1}`} {
		if got := r.Match(&Message{Body: body}); got != No {
			t.Errorf("%s: %d", body, got)
		}
	}
}

func FuzzWalk(f *testing.F) {
	for _, s := range []string{`{"a":[1,{"b":"x"}]}`, `{"a":{"a":1},"A":2}`, `[[[`, `{"a" : "\ud83d\ude00" }`} {
		f.Add(s)
	}
	steps := []Step{{Name: "a"}, {Name: "b"}, {IsIndex: true, Index: 1}}
	f.Fuzz(func(t *testing.T, text string) {
		for i := range steps {
			for _, fold := range []bool{false, true} {
				v := walk(text, steps[i:], fold)
				v.AppendJSON(nil)
			}
		}
	})
}
