package suggest

import (
	"encoding/json"
	"errors"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/features/devicetypes/driver"
	"github.com/gemello/gemello/features/devicetypes/typefile"
)

var arrival = time.Date(2026, 1, 2, 10, 0, 0, 0, time.UTC) // 1767348000

type sample = driver.Sample

func bodies(list ...string) (samples []sample) {
	for _, body := range list {
		samples = append(samples, sample{Body: body})
	}
	return samples
}

func reported(id, properties, body string) sample {
	return sample{Device: id, Twin: json.RawMessage(`{"properties": {"reported": ` + properties + `}}`), Body: body}
}

func with(name, value, body string) sample {
	return sample{Properties: map[string]string{name: value}, Body: body}
}

// describe returns the fields that a type reads from a sample, each reading's age if it has one, and the problems.
func describe(t *testing.T, parsed *driver.Type, s *sample) string {
	t.Helper()
	result, err := driver.NewReader(parsed).Try(s, arrival, nil)
	if err != nil {
		t.Fatal(err)
	}
	var list []string
	for _, r := range result.Readings {
		var values map[string]json.RawMessage
		if err := json.Unmarshal(r.Values, &values); err != nil {
			t.Fatal(err)
		}
		for _, name := range parsed.FieldNames() {
			if values[name] != nil {
				list = append(list, name+"="+strings.Replace(string(values[name]), `"type":"Point","coordinates":`, "", 1))
			}
		}
		if !r.Time.Equal(arrival) {
			list = append(list, "@"+r.Time.Sub(arrival).String())
		}
	}
	for _, p := range result.Problems {
		list = append(list, string(p.Kind))
	}
	return strings.Join(list, " ")
}

func TestASuggestedTypeReadsItsMessages(t *testing.T) {
	for name, c := range map[string]struct {
		samples []sample
		want    string   // the readings of the samples, separated by |
		parts   []string // of the YAML and the notes
	}{
		"untidy values": {
			bodies(`{"t": "21.5", "relay": "ON", "fw": "1.10", "code": "007"}`, `{"T": "unavailable", "relay": 0}`, `{"t": 20, "relay": "unknown"}`),
			`t=21.5 relay=true fw="1.10" code="007"|relay=false|t=20.0`, nil,
		},
		"SenML": {
			bodies(`[{"bn":"d:","bt":1767347990,"n":"volts","u":"V","v":230},{"n":"amperes","u":"A","v":2},{"n":"on","vb":true,"t":5}]`),
			`volts=230.0 amperes=2.0 @-10s on=true @-5s`, []string{"pairs: {"},
		},
		"SenML with one name below two base names": {
			bodies(`[{"bn":"/3303/0/","n":"5700","v":21}]`, `[{"bn":"/3304/0/","n":"5700","v":60}]`),
			`3303_0_5700=21.0|3304_0_5700=60.0`, nil,
		},
		"SenML with only a base name and units": {
			bodies(`[{"bn":"d","bt":1767347990,"bu":"%RH","v":20},{"u":"Cel","v":7},{"t":5,"v":21}]`),
			`RH_d=20.0 @-10s Cel_d=7.0 @-10s RH_d=21.0 @-5s`, nil,
		},
		"a template of Kepware":              {bodies(`[{"tagname":"a","value":1},{"tagname":"b","value":2}]`), `a=1.0 b=2.0`, nil},
		"Telegraf's tags are not the twin's": {bodies(`{"tags":{"host":"a"}}`), `tags_host="a"`, []string{"payload.tags.host"}},
		"Telegraf without batches": {
			bodies(`{"fields":{"used":1},"name":"mem","timestamp":1767347990}`, `{"fields":{"used":2},"name":"disk","timestamp":1767347990}`),
			`mem_used=1.0 name="mem" @-10s|name="disk" disk_used=2.0 @-10s`, nil,
		},
		"Kepware": {
			bodies(`{"timestamp":1767348000000,"values":[{"id":"L1.Heat","v":80,"q":true,"t":1767347990000},{"id":"L1.On","v":true,"q":true,"t":1767347995000}]}`),
			`L1_Heat=80.0 @-10s L1_On=true @-5s`, []string{"each: values", "pairs: {name: id, value: [v]}", "time: t\n"},
		},
		"a batch of Telegraf": {
			bodies(`{"metrics":[{"fields":{"used":1},"name":"mem","timestamp":1767347990},{"fields":{"used":2},"name":"disk","timestamp":1767347990}]}`),
			`mem_used=1.0 name="mem" @-10s name="disk" disk_used=2.0 @-10s`, []string{"each: metrics"},
		},
		"batches beside single readings": {
			bodies(`{"t":1}`, `{"readings":[{"t":2},{"t":3}]}`), `t=1.0|t=2.0 t=3.0`, []string{"each: readings"},
		},
		"a third state is text": {
			bodies(`{"m": "on", "v": 1}`, `{"m": "off", "v": "high"}`, `{"m": "on"}`, `{"m": "auto"}`),
			`m="on" v="1"|m="off" v="high"|m="on"|m="auto"`, []string{"both numbers and other values: v"},
		},
		"values without a kind": {
			bodies(`{"a": [1], "b": null, "c": "unavailable", "d": 1, "big": 9007199254740993000}`, `{"d": {"e": 2}}`),
			"big=9007199254740993000|d_e=2.0", []string{"in the message: a, d", "no value for them: b, c"},
		},
		"nested members and a local time": {
			bodies(`{"Time": "2026-01-02T10:59:58", "ENERGY": {"TotalStartTime": "2025-01-01T00:00:00", "Power": 5}, "DS18B20-1": {"Temperature": 3}}`, `{"POWER": "OFF"}`),
			`ENERGY_TotalStartTime="2025-01-01T00:00:00" ENERGY_Power=5.0 DS18B20-1_Temperature=3.0 @-2s|POWER=false`, []string{"are read as +01:00"},
		},
		"an old local time": {bodies(`{"time": "2025-12-31 10:00:00", "v": 1}`), "v=1.0 @-48h0m0s", []string{"are read as UTC"}},
		"times of two firmware versions": {
			bodies(`[{"ts": 1767340800, "v": 1}, {"ts": "1767344400000", "v": 2}]`, `{"when": "2026-01-02T10:59:00+01:00", "v": 3}`),
			"v=1.0 @-2h0m0s v=2.0 @-1h0m0s|v=3.0 @-1m0s", nil,
		},
		"other times are not the time of measurement": {
			bodies(`{"boot": "2026-01-01T00:00:00Z", "bytes": 1500000000, "ts": 77}`),
			`boot="2026-01-01T00:00:00Z" bytes=1500000000.0 ts=77.0`, []string{"to its driver: boot"},
		},
		"a wrong clock is noted": {
			bodies(`{"ts": 1767347999, "v": 1}`, `{"ts": 12, "v": 1}`), "v=1.0 @-1s|v=1.0 badTime", []string{"recent messages: $time"},
		},
		"points": {
			bodies(`{"lng": "9", "lat": "45", "gps": {"latitude": 1, "longitude": 2, "alt": 3}, "at": {"type": "Point", "coordinates": [4, 5]}}`, `{"lat": "n/a", "lng": "n/a"}`),
			"location={[9.0,45.0]} gps={[2.0,1.0]} gps_alt=3.0 at={[4.0,5.0]}|", nil,
		},
		"names that SQL has taken": {
			bodies(`{"deviceId": "a", "payload": {"v": 1}, "devices": {"n": 2}, "true": {"x]": 3}, "a": {"b": 4}, "a_b": 5}`),
			`payload_deviceId="a" payload_v=1.0 devices_n=2.0 true_x]=3.0 a_b=4.0 a_b_2=5.0`, []string{"deviceId to payload_deviceId"},
		},
		"components": {
			[]sample{with("$.sub", "up", `{"heat": 1}`), with("$.sub", "down", `{"heat": 2}`), {Body: `{"heat": 3}`}},
			"up_heat=1.0|down_heat=2.0|heat=3.0", nil,
		},
		"CSV beside JSON, by the twin": {
			[]sample{reported("a", `{"rssi": -1, "firmware": "1.0"}`, "1767347999,70.7,on"), reported("b", `{"rssi": -2, "firmware": "2.0"}`, `{"v": 1}`)},
			"column2=70.7 column3=true @-1s|v=1.0", []string{"when: $twin.properties.reported.firmware = '1.0'", "rename them"},
		},
		"CSV beside JSON, by a property": {
			[]sample{with("format", "csv", "v;w\n1,5;2"), {Body: `{"v": 1}`}}, "v=1.5 w=2.0|v=1.0", []string{"[User].[format]"},
		},
		"a device that has just changed its firmware": {
			[]sample{reported("a", `{"firmware": "2.0"}`, `{"v": 1}`), reported("a", `{"firmware": "2.0"}`, "1,2")},
			"v=1.0|column1=1.0 column2=2.0", []string{"when: v IS NOT NULL"},
		},
		"layouts that nothing tells apart": {
			bodies("1,2", "3,4", "5;6;7"), `column1=1.0 column2=2.0|column1=3.0 column2=4.0|unreadable`, []string{"from the others: CSV with 3 columns"},
		},
		"one value for each topic": {
			[]sample{with("topic", "shellies/a/relay/0/power", "1.5"), with("topic", "shellies/b/power", "2"), with("topic", "shellies/a/relay/0", "on")},
			"relay_0_power=1.5|power=2.0|relay_0=true", nil,
		},
		"one member on two topics": {
			[]sample{with("topic", "a/switch:0", `{"power": 1}`), with("topic", "a/switch:1", `{"power": 2}`)}, "power=1.0|power=2.0", []string{"own driver and fields: power"},
		},
		"line protocol": {
			bodies("mem,host=a used=1 1767347999000000000\ndisk,host=a used=2i 1767347999000000000"),
			`measurement="mem" tags_host="a" mem_used=1.0 @-1s measurement="disk" tags_host="a" disk_used=2.0 @-1s`, nil,
		},
		"binary beside JSON": {
			[]sample{{Device: "lora", Hex: "01ff00e1"}, {Body: `{"v": 1}`}}, "unreadable|v=1.0", []string{"with a decoder. They come from: lora"},
		},
	} {
		t.Run(name, func(t *testing.T) {
			for i := range c.samples {
				c.samples[i].Arrival = arrival
			}
			d, err := Type("x", "tags.model = 'x'", c.samples)
			if err != nil {
				t.Fatal(err)
			}
			parsed, err := typefile.Parse("x.yaml", []byte(d.YAML), typefile.Options{})
			if err != nil {
				t.Fatal(err)
			}
			var got []string
			for i := range c.samples {
				got = append(got, describe(t, parsed, &c.samples[i]))
			}
			text := d.YAML + strings.Join(d.Notes, "\n")
			if strings.Join(got, "|") != c.want {
				t.Errorf("got  %s\nwant %s\n%s", strings.Join(got, "|"), c.want, text)
			}
			for _, part := range c.parts {
				if !strings.Contains(text, part) {
					t.Errorf("%q is missing in:\n%s", part, text)
				}
			}
			for _, f := range parsed.Fields {
				if f.Min != nil || f.Max != nil || f.Unit != "" {
					t.Errorf("the field %+v has invented settings", f)
				}
			}
		})
	}
}

func TestBinaryMessagesAloneGiveAnErrorWithTheNote(t *testing.T) {
	_, err := Type("x", "tags.a = 1", []sample{{Device: "lora", Hex: "01ff00e1"}})
	if !errors.Is(err, device.ErrArgument) || !strings.Contains(err.Error(), "bytes with a decoder") {
		t.Error(err)
	}
}

func TestMembersBeyondTheLimitAreNoted(t *testing.T) {
	var members []string
	for i := range 300 {
		members = append(members, fmt.Sprintf(`"m%d": 1`, i))
	}
	d, err := Type("x", "tags.a = 1", bodies("{"+strings.Join(members, ",")+"}"))
	if err != nil || len(d.Type.Fields) != 256 || !strings.Contains(d.Notes[0], "m256, m257") {
		t.Error(d, err)
	}
}

func FuzzType(f *testing.F) {
	f.Add(`{"Time": "2026-01-02T11:00:00", "a": {"lat": 1, "lon": "n/a"}}`, "a;b\n1,5;on", "tele/a/LWT")
	f.Add("m,t=a v=1i", "21.5", "a/b/[c]%")
	f.Fuzz(func(t *testing.T, first, second, topic string) {
		samples := []sample{{Device: "a", Body: first, Arrival: arrival}, {Device: "b", Body: second, Arrival: arrival, Properties: map[string]string{"topic": topic}}}
		d, err := Type("x", "tags.a = 1", samples)
		if err == nil {
			_, err = typefile.Parse("x.yaml", []byte(d.YAML), typefile.Options{})
		}
		if err != nil && !strings.Contains(err.Error(), "no value that can be a field") {
			t.Fatal(err)
		}
	})
}
