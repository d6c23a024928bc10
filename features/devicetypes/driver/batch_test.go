package driver_test

import (
	"fmt"
	"strings"
	"testing"

	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/features/devicetypes/driver"
	"github.com/gemello/gemello/features/devicetypes/driver/script"
	"github.com/gemello/gemello/windows"
)

// stored returns the objects and the errors that are stored for a message.
func stored(t *testing.T, typeText string, m driver.Message) (objects, errors []string) {
	t.Helper()
	engine := script.NewEngine()
	defer engine.Close()

	m.Arrival = windows.TickOf(now)
	readings, _, _ := driver.NewReader(compile(t, typeText)).Read(nil, &m, engine)
	if size := len(readings) + len(m.Body); size > 995_000 {
		t.Errorf("the record has %d bytes", size)
	}

	for r := range readings.All() {
		if r.Error != nil {
			errors = append(errors, string(r.Error))
		} else {
			objects = append(objects, string(r.JSON))
		}
	}
	return objects, errors
}

// log returns a message with a text beside some readings, the newest first.
func log(text, readings int) []byte {
	elements := make([]string, readings)
	for i := range elements {
		elements[i] = fmt.Sprintf(`{"t":%d,"wh":%d}`, 1792836000-60*i, i%7)
	}
	return []byte(`{"note":"` + strings.Repeat("x", text) + `","r":[` + strings.Join(elements, ",") + `]}`)
}

const meter = "fields: {wh: integer}\ndrivers: [{each: r, time: t}]"

func TestALargeBatchKeepsAllReadingsAndMembers(t *testing.T) {
	t.Parallel()
	for text, count := range map[int]int{0: 10_080, 2000: 2500} {
		objects, errors := stored(t, meter, driver.Message{Body: log(text, count)})
		newest := `{"note":"` + strings.Repeat("x", text) + `","t":1792836000,"wh":0}`
		if len(objects) != count || errors != nil || objects[count-1] != newest {
			t.Errorf("%d readings beside %d bytes give %d readings and %v", count, text, len(objects), errors)
		}
	}
}

func TestEachFailureIsStored(t *testing.T) {
	t.Parallel()
	const conditional = "fields: {wh: integer}\ndrivers: [{when: v / 1 = 2}]"
	for _, c := range []struct {
		typeText, body string
		readings       int
		want           string
	}{
		{typeText: meter, body: string(log(100_000, 1000)), want: "too many events"},
		{typeText: meter, body: `{"r":[` + strings.Repeat("1,", 30_000) + `1]}`, want: "do not fit"},
		{typeText: meter, body: `{"log":[{"wh":1}]}`, readings: 1, want: "no array r"},
		{typeText: meter, body: `{"r":[{"wh":1},7]}`, readings: 1, want: "expected '{'"},
		{typeText: "fields: {wh: integer}\ndrivers: [{format: bytes, decoder: 'function Decoder() { throw new Error(`broken`) }'}]", body: `{"wh":1}`, want: "broken"},
		{typeText: conditional, body: `{"v":3,"WH":1}`, readings: 1, want: "add a driver"},
		{typeText: conditional, body: `{"v":"new"}`, readings: 1, want: "add a driver"},
		{typeText: conditional, body: `{"status":"up"}`, readings: 1},
	} {
		objects, errors := stored(t, c.typeText, driver.Message{Body: []byte(c.body)})
		isReported := len(errors) == 1 && strings.Contains(errors[0], c.want)
		if len(objects) != c.readings || isReported != (c.want != "") {
			t.Errorf("%.40s: %d readings and %.300v, want %d and %q", c.body, len(objects), errors, c.readings, c.want)
		}
	}
}

func TestAPresentValueBesideALogIsAReading(t *testing.T) {
	t.Parallel()
	const logger = "fields: {t: integer}\ndrivers: [{each: log, time: at}]"
	check(t, logger, [][2]string{
		{`{"at":1792836060,"t":30,"log":[{"at":1792836000,"t":4}]}`, `1 {"at":1792836000,"t":4}@10-24T10:00:00 {"at":1792836060,"t":30}@10-24T10:01:00`},
		{`{"T":4,"log":[{"at":1792836000,"t":4}]}`, `1 {"at":1792836000,"t":4}@10-24T10:00:00 {"t":4}`},
		{`{"t":"nan","log":[{"at":1792836000,"t":4}]}`, `1 {"at":1792836000,"t":4}@10-24T10:00:00 {} wrongType:t*1`},
		// A gap in the log stays a gap.
		{`{"t":30,"log":[{"at":1792836000,"t":4},{"at":1792836060}]}`, `1 {"at":1792836000,"t":4}@10-24T10:00:00 {"at":1792836060}@10-24T10:01:00 {"t":30}`},

		// The log repeats the present reading, or does not hide the value.
		{`{"at":1792836000,"t":4,"log":[{"at":1792836000,"t":4,"rssi":1}]}`, `1 {"at":1792836000,"rssi":1,"t":4}@10-24T10:00:00`},
		{`{"t":30,"log":[{"at":1792836000}]}`, `1 {"at":1792836000,"t":30}@10-24T10:00:00`},
	})

	check(t, "fields: {t: integer, fw: text}\ndrivers: [{each: log, select: {t: raw * scale}}]", [][2]string{
		{`{"raw":3,"scale":2,"log":[{"raw":1}]}`, `1 {"raw":1,"scale":2,"t":2} {"raw":3,"scale":2,"t":6}`},
		{`{"fw":"a","scale":2,"log":[{"raw":1}]}`, `1 {"raw":1,"scale":2,"t":2,"fw":"a"}`},
	})
	check(t, "fields: {t: integer}\ndrivers: [{each: log, pairs: {name: id, value: x}}]", [][2]string{
		{`{"t":30,"log":[{"id":"t","x":4}]}`, `1 {"t":4} {"t":30}`},
		{`{"id":"t","x":30,"log":[{"x":4}]}`, `1 {"t":4} {"t":30}`},
	})
}

func TestExpressionsAndPairsReadTheTopic(t *testing.T) {
	t.Parallel()
	const (
		relay   = `fields: {a: integer, b: integer}` + "\n" + `drivers: [{select: {a: "CASE WHEN topic LIKE '%:0' THEN v END", b: "CASE WHEN topic LIKE '%:1' THEN v END"}}]`
		victron = `fields: {soc: integer}` + "\n" + `drivers: [{pairs: {name: topic, skip: 2, value: value}, select: {soc: "[battery/Soc]"}}]`
	)
	for _, c := range []struct{ typeText, topic, body, want string }{
		{relay, "r/switch:1", `{"v":5}`, `{"v":5,"b":5}`},
		{relay, "r/switch:1", `{"v":5,"topic":"own:0"}`, `{"v":5,"topic":"own:0","a":5}`},
		{relay, "r/switch:1", " { } ", `{}`},
		{"fields: {from: text}\ndrivers: [{select: {from: topic}}]", "a/b", `{}`, `{"from":"a/b"}`},
		{victron, "N/c0/battery/Soc", `{"value":81}`, `{"battery/Soc":81,"soc":81}`},
		{victron, "N/c0/grid/Power", `{"value":5}`, `{"grid/Power":5}`},
		{victron, "N/c0", `{"value":5}`, ``},
	} {
		objects, errors := stored(t, c.typeText, driver.Message{Body: []byte(c.body), Bag: device.Bag("topic=" + c.topic)})
		if strings.Join(objects, " ") != c.want || (errors != nil) != (c.want == "") {
			t.Errorf("%s on %s: got %s and %s, want %s", c.body, c.topic, objects, errors, c.want)
		}
	}
}
