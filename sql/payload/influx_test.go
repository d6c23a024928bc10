package payload

import (
	"strings"
	"testing"

	"github.com/gemello/gemello/sql/pipeline"
)

var influxFormat = pipeline.Payload{Format: pipeline.Influx}

func influxEvent(fields string) string {
	return `{"measurement":"m","tags":{},"fields":{` + fields + `},"time":null}`
}

var influxLines = map[string]string{
	"cpu,cpu=cpu-total,host=edge-1 usage_idle=98.5,n=4i 1709546400123456789\n": `{"measurement":"cpu","tags":{"cpu":"cpu-total","host":"edge-1"},` +
		`"fields":{"usage_idle":98.5,"n":4},"time":"2024-03-04T10:00:00.1234567Z"}`,
	`a\ b\,c=d,k\=\ =v\,\ \=,path=C:\Users,q="x" f\ 1=1`:                   `{"measurement":"a b,c=d","tags":{"k= ":"v, =","path":"C:\\Users","q":"\"x\""},"fields":{"f 1":1.0},"time":null}`,
	"m a=1,b=-1.5E+3,c=.5,d=-9223372036854775808i,e=18446744073709551615u": influxEvent(`"a":1.0,"b":-1500.0,"c":0.5,"d":-9223372036854775808,"e":18446744073709551615`),
	"m a=t,b=FALSE,c=True":                   influxEvent(`"a":true,"b":false,"c":true`),
	"m s=\"1 day, \\\"2\\\"\n\\\\\",e=\"\"":  influxEvent(`"s":"1 day, \"2\"\u000a\\","e":""`),
	"# note\r\n\r\n  m  a=1i \r\nm a=2i\x00": influxEvent(`"a":1`) + "\n" + influxEvent(`"a":2`),
	"# only a comment":                       "",
	"m a=1i\nm\nm a=\nm a=2i": influxEvent(`"a":1`) + "\n" + influxEvent(`"a":2`) +
		"\n!cannot read line 2 of the line protocol: the line has no fields; write it as in: weather,site=roof temperature=21.5 (2 lines cannot be read)",
}

func TestEachLineOfTheLineProtocolIsAnEvent(t *testing.T) {
	for text, want := range influxLines {
		if got := decoded(new(Decoder), influxFormat, []byte(text)); got != want {
			t.Errorf("%q\n got %s\nwant %s", text, got, want)
		}
	}
}

func TestAPayloadWithoutAGoodLineIsOneError(t *testing.T) {
	for text, want := range map[string]string{
		"m a=NaN": `has the value "NaN"`, "m a=0x10": "has the value", "m a=1e999": "has the value", "m a=9223372036854775808i": "has the value",
		"m a=-1u": "has the value", `m a="x`: "no closing quotation mark", `m a="x"y`: `unexpected text "y"`, "m a=1,": "name of a field is missing",
		"m,t a=1": `the tag "t" has no value`, "m,t= a=1": "value of a tag is missing", ",t=1 a=1": "measurement is missing",
		"m a=1 1.5": "not a 64-bit integer", "m a=1 1 2": "unexpected text", "m a=\"\xff\"": "not valid UTF-8", `{"a": 1}`: "the payload is JSON",
		strings.Repeat("x\n", 20_000):     "(20000 lines cannot be read)",
		strings.Repeat("m a=1\n", 10_001): "more than 10000 events",
	} {
		if got := decoded(new(Decoder), influxFormat, []byte(text)); !strings.HasPrefix(got, "!!") || !strings.Contains(got, want) {
			t.Errorf("%.40q: %.200s, want %s", text, got, want)
		}
	}
}

func TestThePrecisionIsTheUnitOfTimestamps(t *testing.T) {
	for _, c := range [][3]string{
		{"s", "1709546400", "2024-03-04T10:00:00.0000000Z"}, {"ms", "1709546400001", "2024-03-04T10:00:00.0010000Z"},
		{"us", "-1", "1969-12-31T23:59:59.9999990Z"}, {"s", "1709546400000", "check the setting precision"},
	} {
		if got := decoded(new(Decoder), pipeline.Payload{Format: pipeline.Influx, Precision: c[0]}, []byte("m a=1 "+c[1])); !strings.Contains(got, c[2]) {
			t.Errorf("%s %s: %s, want %s", c[1], c[0], got, c[2])
		}
	}
}

func FuzzInflux(f *testing.F) {
	for text := range influxLines {
		f.Add([]byte(text))
	}
	var d Decoder
	format := NewFormat(influxFormat)
	f.Fuzz(func(t *testing.T, value []byte) {
		batch, _ := checkConverted(t, &d, &format, value)
		for i, e := range batch.Events {
			if e.Err != nil && i < len(batch.Events)-1 {
				t.Fatalf("the bad lines are not one event at the end: %v", e.Err)
			}
		}
	})
}
