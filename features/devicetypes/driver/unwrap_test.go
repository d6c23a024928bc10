package driver_test

import (
	"fmt"
	"strings"
	"testing"

	"github.com/gemello/gemello/features/devicetypes/driver"
	"github.com/gemello/gemello/features/devicetypes/driver/script"
	"github.com/gemello/gemello/features/devicetypes/typefile"
	"github.com/gemello/gemello/sql/jsontext"
	"github.com/gemello/gemello/windows"
)

// check reads some bodies with a type, after the type has been exported and parsed again.
func check(t *testing.T, text string, results [][2]string) {
	t.Helper()
	engine := script.NewEngine()
	defer engine.Close()
	exported, err := typefile.Format(compile(t, text).Type)
	if err != nil {
		t.Fatal(err)
	}
	again, err := typefile.Parse("t.yaml", exported, typefile.Options{Load: engine.Load})
	if err != nil {
		t.Fatal(err)
	}
	r := driver.NewReader(again)
	for _, c := range results {
		if got := try(t, r, driver.Sample{Body: c[0]}, engine); got != c[1] {
			t.Errorf("%.300s:\n got %.300s\nwant %s", c[0], got, c[1])
		}
	}
}

func things(members string) string {
	return `{"end_device_ids":{"device_id":"d"},"received_at":"2026-10-24T10:00:00.000000001Z","uplink_message":{` + members + `}}`
}

func TestADecoderGetsTheFramePortAndTimeOfAnUplink(t *testing.T) {
	t.Parallel()
	const want = `1 {"port":2,"hour":10,"t":43.0}@10-24T10:00:00`
	for _, code := range []string{
		"function decodeUplink(i) { return {data: {t: i.bytes[0], port: i.fPort, hour: i.recvTime.getHours()}} }",
		"function Decoder(bytes, port) { return {t: bytes[0], port, hour: new Date().getHours()} }",
		"function Decode(port, bytes) { return {t: bytes[0], port, hour: 10} }",
	} {
		for _, setting := range []string{"envelope: lorawan", "format: bytes"} {
			check(t, fmt.Sprintf("fields: {t: number}\ndrivers: [{%s, decoder: %q}]", setting, code), [][2]string{
				{things(`"f_port":2,"frm_payload":"Kw=="`), want},
				{`{"deviceInfo":{"devEui":"01"},"time":"2026-10-24T10:00:00+00:00","fPort":2,"data":"Kw=="}`, want},
				{`{"applicationID":"1","devEUI":"AQ==","publishedAt":"2026-10-24T10:00:00Z","fPort":2,"data":"Kw=="}`, want},
				{things(`"f_port":2,"frm_payload":"H4sIAAAA"`), strings.Replace(want, "43", "31", 1)}, // begins like gzip
				{things(``), `1`},
				{`{"end_device_ids":{},"join_accept":{}}`, `1`},
				{`{"end_device_ids":{},"downlink_sent":{"f_port":2,"frm_payload":"Kw=="}}`, `1`},
				{`{"deviceInfo":{"devEui":"01"},"margin":7}`, `1`},
				{`{"devEui":"01","confirmed":true,"fPort":2,"data":"Kw=="}`, `1 unreadable:*1`},
				{things(`"f_port":2,"frm_payload":"?"`), `1 unreadable:*1`},
				{things(`"f_port":256,"frm_payload":"Kw=="`), `1 unreadable:*1`},
				{things(`"f_port":2,"frm_payload":"Kw==","app_s_key":{}`), `1 unreadable:*1`},
				{things(``)[:60], `1 unreadable:*1`},
			})
		}
	}
}

func TestACodecCanBeLargerThanThatOfAPipeline(t *testing.T) {
	t.Parallel()
	code := "function Decoder(b) { return {t: b[0]} } // " + strings.Repeat("x", 200_000)
	check(t, fmt.Sprintf("fields: {t: number}\ndrivers: [{format: bytes, decoder: %q}]", code), [][2]string{{"+", `1 {"t":43.0}`}})
}

func TestThePortChoosesADriverAndEachDriverItsInput(t *testing.T) {
	t.Parallel()
	check(t, `
fields: {t: number}
drivers:
  - when: fPort = 2
    envelope: lorawan
    decoder: "function Decoder(b) { return {log: b.map((x) => ({x}))} }"
    each: log
    select: {t: x}
  - {when: fPort = 3, format: bytes, decoder: "function Decoder(b) { return {t: JSON.parse(String.fromCharCode(...b)).uplink_message.f_port} }"}
  - {when: fPort = 4, envelope: none, decoder: "function Decoder(b) { return {t: b[0]} }"}
  - {envelope: lorawan, decoder: "function Decoder(b) { return {t: 0} }"}
`, [][2]string{
		{things(`"f_port":2,"f_cnt":7,"frm_payload":"AQI="`), `1 {"x":1,"t":1.0}@10-24T10:00:00 {"x":2,"t":2.0}@10-24T10:00:00`},
		{things(`"f_port":3,"frm_payload":"AQI="`), `2 {"t":3.0}`},
		{things(`"f_port":4,"frm_payload":"AQI="`), `3 {"t":123.0}`},
		{"\x01", `4 unreadable:*1`},
	})
}

func TestEachElementIsAReadingWithTheOuterMembers(t *testing.T) {
	t.Parallel()
	check(t, "fields: {t: number, fw: text}\ndrivers: [{each: data.log}]", [][2]string{
		{`{"fw":1.10,"t":9,"data":{"id":1,"log":[ {"t":1} , {} ]}}`, `1 {"data":{"id":1},"t":1.0,"fw":"1.10"} {"data":{"id":1},"fw":"1.10"} {"data":{"id":1},"t":9.0,"fw":"1.10"}`},
		{`{"data":{"log":[3,{"t":1}]}}`, `1 {"data":{},"t":1.0} unreadable:*1`},
		{`{"data":{"log":[]}}`, `1 {"data":{"log":[]}}`},
		{`{"t":1,"data":{"log":[]}}`, `1 {"data":{"log":[]},"t":1.0}`},
		{`{"t":1}`, `1 {"t":1.0}`},
		{`{"log":[{"t":1}]}`, `1 {"log":[{"t":1}]} unreadable:*1`},
	})
}

func TestTheExpansionOfAMessageIsBounded(t *testing.T) {
	t.Parallel()
	long, pairs := strings.Repeat("x", 100_000), strings.Repeat(`{"n":"t","v":1},`, 1000)
	for setting, body := range map[string]string{
		"each: e":                    `{"a":"` + long + `","e":[` + pairs + `{}]}`,
		"pairs: {name: n, value: v}": `[{"bn":"` + long + `"},` + pairs + `{}]`,
	} {
		_, _, problems := driver.NewReader(compile(t, "fields: {t: number}\ndrivers: [{"+setting+"}]")).Read(nil, &driver.Message{Body: []byte(body)}, nil)
		if len(problems) != 1 || !strings.Contains(problems[0].Example, "send fewer events") {
			t.Errorf("%s: %v", setting, problems)
		}
	}
}

func TestSenML(t *testing.T) {
	t.Parallel()
	for _, setting := range []string{"", ", time: t"} {
		check(t, "fields: {t: number, on: boolean}\ndrivers: [{pairs: {name: n, value: v}"+setting+"}]", [][2]string{
			{
				`[{"bn":"d:","bt":1792836000},{"n":"t","u":"Cel","v":2},{"n":"on","vb":true,"t":-5},{"n":"on","vb":false}]`,
				`1 {"bn":"d:","bt":1792835995,"on":true}@10-24T09:59:55 {"bn":"d:","bt":1792836000,"t":2.0,"on":false}@10-24T10:00:00`,
			},
			{`[{"n":"t","v":2},{"n":"t","v":1,"t":-60}]`, `1 {"bt":1792929540,"t":1.0}@10-25T11:59:00 {"t":2.0}`},
			{`[{"bn":"t","bv":20,"v":1},{"v":2}]`, `1 {"bn":"t","t":21.0} {"bn":"t","t":22.0}`},
			{`[{"bs":10,"n":"t","v":1,"s":2}]`, `1 {"s":12,"t":1.0}`},
			{`[{"v":1},{"n":"t","v":2}]`, `1 {"t":2.0} unreadable:*1`},
		})
	}
	check(t, "fields: {a: number}\ndrivers: [{pairs: {name: n, value: [v, vs]}, time: bt + t}]", [][2]string{
		{`[{"bt":1792836000,"n":"a","v":1},{"n":"a","vs":"2","t":1}]`, `1 {"bt":1792836000,"a":1.0}@10-24T10:00:00 {"bt":1792836001,"a":2.0}@10-24T10:00:01`},
	})
}

func TestPairsOfOneTimeAreOneReading(t *testing.T) {
	t.Parallel()
	check(t, "fields: {watts: number}\ndrivers: [{each: values, pairs: {name: id, value: v}, time: t, select: {watts: '[m.U] * [m.I]'}}]", [][2]string{
		{`{"values":[{"id":"m.U","v":230,"q":true,"t":1792836000000},{"id":"m.I","v":2,"q":true,"t":1792836000000}]}`, `1 {"m.I":2,"m.U":230,"q":true,"t":1792836000000,"watts":460.0}@10-24T10:00:00`},
		{`{"values":[{"id":"m.U","v":230,"q":true},{"id":"m.I","v":0,"q":false}]}`, `1 {"m.I":["bad quality"],"m.U":230} failed:watts*1`},
		{`{"values":[{"id":"m.U","value":230}]}`, `1 {"id":"m.U","value":230} unreadable:*1`},
	})
	check(t, "fields: {t: number}\ndrivers: [{format: csv, pairs: {name: entity_id, value: state}, select: {t: \"CASE WHEN unit = 'F' THEN (t - 32) / 1.8 ELSE t END\"}}]", [][2]string{
		{"entity_id,state,unit\nt,77,F\nh,50,%", `1 {"unit":"F","t":25.0} {"h":50,"unit":"%"}`},
		{"entity_id,state\nt,unavailable", `1 {} wrongType:t*1`},
	})
}

func TestReadingsAreSortedAndABadTimeBeatsNoNewerReading(t *testing.T) {
	t.Parallel()
	const early, late, restarted = 1792836000, 1792836060, 946684810
	r := driver.NewReader(compile(t, "fields: {v: integer}\ndrivers: [{time: ts}]"))
	for want, times := range map[string][]int{
		"1@10:00 2@10:00 0@10:01":         {late, early, early},
		"0@10:00 1@10:00 2@10:01 3@12:00": {restarted, early, late, restarted},
		"3@10:00 2@10:01 1@10:01 0@12:00": {restarted, late, restarted, early},
		"0@12:00 1@12:00":                 {restarted, 978307199},
	} {
		var body string
		for i, at := range times {
			body += fmt.Sprintf("{\"ts\":%d,\"v\":%d}\n", at, i)
		}
		result, err := r.Try(&driver.Sample{Body: body}, now, nil)
		var got []string
		for _, reading := range result.Readings {
			got = append(got, string(reading.Values[len(reading.Values)-2])+reading.Time.Format("@15:04"))
		}
		if err != nil || strings.Join(got, " ") != want {
			t.Errorf("%v: got %v, %v, want %s", times, got, err, want)
		}
	}
}

func TestMaxAgeDoesNotApplyToImports(t *testing.T) {
	t.Parallel()
	const text = "fields: {v: number}\ndrivers: [{time: ts, max_age: 26h}]"
	check(t, text, [][2]string{{`{"ts":1792836000}`, `1 {"ts":1792836000}@10-24T10:00:00`}, {`{"ts":1792835999}`, `1 {"ts":1792835999} badTime:$time*1`}})
	m := &driver.Message{Body: []byte(`{"ts":1792835999}`), Arrival: windows.TickOf(now), Imported: true}
	if _, _, problems := driver.NewReader(compile(t, text)).Read(nil, m, nil); len(problems) > 0 {
		t.Errorf("an import has the problems %v", problems)
	}
}

func TestADriverReadsAvroWithASchema(t *testing.T) {
	t.Parallel()
	check(t, `fields: {v: number}
drivers: [{format: avro, schema: '{"type":"record","name":"R","fields":[{"name":"v","type":"int"}]}'}]`, [][2]string{{"\x2a", `1 {"v":21.0}`}})
}

func TestInvalidSettingsAreNamed(t *testing.T) {
	t.Parallel()
	for _, setting := range []string{
		"envelope: sigfox", "envelope: lorawan", "each: a..b", "each: 'a[*]'", "pairs: n", "pairs: {name: n}", "pairs: {name: n, value: n}",
		"pairs: {name: n, values: v}", "pairs: {name: n, value: v, skip: 1}", "max_age: 0s", "max_age: 5", "schema: '{}', format: avro",
	} {
		key, _, _ := strings.Cut(setting, ":")
		_, err := typefile.Parse("t.yaml", []byte("devices: tags.a = 1\nfields: {v: number}\ndrivers: [{"+setting+"}]"), typefile.Options{})
		if err == nil || !strings.Contains(err.Error(), key) {
			t.Errorf("%s: %v", setting, err)
		}
	}
}

func FuzzUnwrappedReadingsAreValidAndSorted(f *testing.F) {
	compiled := compile(f, "fields: {a: number}\ndrivers: [{when: fPort > 0, envelope: lorawan, format: bytes, select: {a: fPort}}, {each: d.e, pairs: {name: n, value: v}}]")
	f.Add([]byte(things(`"f_port":2,"frm_payload":"Kw=="`)))
	f.Add([]byte(`{"bt":1792836000,"d":{"e":[{"n":"a","v":1e308,"bv":1e308,"t":5},{"n":"a","v":1,"t":"x"},{"n":"b","vs":"\n"},7]}}`))
	f.Fuzz(func(t *testing.T, body []byte) {
		readings, _, _ := driver.NewReader(compiled).Read(nil, &driver.Message{Body: body, Arrival: windows.TickOf(now)}, nil)
		var last int64
		for r := range readings.All() {
			if _, ok := jsontext.Parse([]byte(string(r.JSON) + string(r.Error))); !ok || (r.Time != 0 && r.Time < last) {
				t.Errorf("%q gives %q", body, readings)
			}
			last = max(last, r.Time)
		}
	})
}
