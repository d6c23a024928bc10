package typeapi

import (
	"encoding/json"
	"fmt"
	"net/url"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/gemello/gemello/api/apitest"
	"github.com/gemello/gemello/api/rest"
	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/features/devicetypes/driver"
	"github.com/gemello/gemello/features/devicetypes/intake"
	"github.com/gemello/gemello/internal/users"
	"github.com/gemello/gemello/persistence/history"
)

const heater = `{"devices":"deviceId != 'c'","drivers":[{"when":"raw IS NOT NULL","select":{"temp":"raw / 10.0"}}],"fields":[
	{"name":"temp","type":"number","max":90},
	{"name":"target","type":"number","min":5,"max":30,"write":"desired.heat.target"},
	{"name":"eco","type":"boolean","write":"desired.heat.eco"},
	{"name":"boost","type":"integer","write":"method.boost","payload":"{\"minutes\":{{value}}}"},
	{"name":"mode","type":"text","write":"topic.cmd/{{deviceId}}/mode"}]}`

// heaterWith returns the type with further members.
func heaterWith(members string) string { return "{" + members + "," + heater[1:] }

func decoded[T any](t *testing.T, text []byte) (v T) {
	t.Helper()
	if err := json.Unmarshal(text, &v); err != nil {
		t.Fatal(err)
	}
	return v
}

func TestATypeIsCreatedChangedAndDeleted(t *testing.T) {
	r := newRig(t)
	r.expect("PUT /types/heater", heater, 201, `"created"`, `"warnings":[]`)
	r.expect("GET /types", "", 200, `"name":"heater"`, `"drivers":1`)
	r.expect("GET /devices/a/type", "", 200, `"name":"heater"`)
	r.expect("GET /devices/a/type?clock=true", "", 200, `"offsetMs":-5000`)
	r.expect("GET /devices/c/type", "", 200, `"type":null`)
	r.expect("GET /devices/unknown/type", "", 404)

	w := r.expect("GET /types/heater", "", 200)
	file, etag := decoded[Details](t, w.Body.Bytes()).YAML, apitest.Header(w, "ETag")
	r.expect("PUT /types/heater", string(rest.Marshal(map[string]string{"yaml": file})), 200, `"unchanged"`, `"readers":[]`)
	changed := strings.Replace(heater, "10.0", "100.0", 1)
	apitest.Expect(t, r.As(apitest.Token, "PUT", "types/heater", changed, "If-None-Match", "*"), 412)
	apitest.Expect(t, r.As(apitest.Token, "PUT", "types/heater", changed, "If-Match", etag), 200, `"updated"`, "warm")
	apitest.Expect(t, r.As(apitest.Token, "PUT", "types/heater", heater, "If-Match", etag), 412)
	apitest.Expect(t, r.As(apitest.Token, "DELETE", "types/heater", "", "If-Match", etag), 412)

	const lost = `"code":"lost-input","message":"the pipeline warm reads the field temp of devices, which the type heater no longer provides`
	if got := r.expect("DELETE /types/heater", "", 204).Header().Get("x-gemello-warnings"); !strings.Contains(got, lost) {
		t.Errorf("the deletion has the warnings %q", got)
	}
	r.expect("DELETE /types/heater", "", 404)
	r.expect("GET /types/heater", "", 404)
}

func TestADryRunNamesTheReadersOfALostField(t *testing.T) {
	r := newRig(t)
	const plug = `{"devices":"tags.model = 'plug'","fields":[{"name":"%s","type":"number"}]}`
	r.expect("PUT /types/plug", fmt.Sprintf(plug, "temp"), 201)
	r.expect("PUT /types/plug?dryRun=true", fmt.Sprintf(plug, "Temp"), 200, `"updated"`, "!breaks")
	r.expect("PUT /types/plug?dryRun=true", fmt.Sprintf(plug, "heat"), 200, `"breaks":["the pipeline warm`, "!weak", `"costs":["the pipeline warm`, "type reread plug")
	r.expect("DELETE /types/plug?dryRun=true", "", 200, `"breaks":["the pipeline warm`, "!weak")
	r.expect("PUT /types/plug", fmt.Sprintf(plug, "temp"), 200, `"unchanged"`, "!costs")
}

func TestATypeKeepsTheSettingsForUnwrapping(t *testing.T) {
	t.Parallel()
	const drivers = `"drivers":[{"format":"bytes","envelope":"lorawan","each":"e","pairs":{"name":"n","value":["v"]},"maxAge":"7d"}]`
	const wrapped = `{"devices":"deviceId = 'a'","fields":[{"name":"x","type":"number"}],` + drivers + `}`

	r := newRig(t)
	r.expect("PUT /types/wrapped", wrapped, 201)
	r.expect("GET /types/wrapped", "", 200, drivers)
}

func TestARefusedTypeIsNotStored(t *testing.T) {
	r := newRig(t)
	r.expect("PUT /types/heater", heaterWith(`"name":"other"`), 400, "the same name in both")
	r.expect("PUT /types/heater", heaterWith(`"yaml":"name: heater"`), 400, "either yaml or")
	r.expect("PUT /types/heater", strings.Replace(heater, "/ 10.0", "/", 1), 400, "temp")
	r.expect("PUT /types/heater", `{"fields":[`+strings.Repeat("0,", maxItems)+`0]}`, 400, "keys and list items")
	r.expect("GET /types", "", 200, `"types":[]`)
}

func TestADoubtfulConditionGetsAWarning(t *testing.T) {
	r := newRig(t)
	r.expect("PUT /types/heater", heater, 201)
	for _, c := range []struct {
		devices  string
		priority int
		want     string
	}{
		{"deviceId != 'c'", 0, "both select the same devices"},
		{"deviceId != 'a'", 0, "both select the device b with the priority 0, so heater wins"},
		{"deviceId != 'a'", 1, `"warnings":[]`},
		{"deviceId = 'c'", 0, `"warnings":[]`},
		{"deviceId = 'z'", 0, "no device matches"},
	} {
		r.expect("PUT /types/other", fmt.Sprintf(`{"devices":%q,"priority":%d,"fields":[{"name":"x","type":"number"}]}`, c.devices, c.priority), 201, c.want)
		r.expect("DELETE /types/other", "", 204)
	}
}

func TestUsageCountsEachDeviceOnceAndOnlyForItsUsers(t *testing.T) {
	r := newRig(t)
	r.expect("PUT /types/heater", heater, 201)
	problem := func(sender string, count int64) []intake.ProblemRow {
		row := intake.ProblemRow{Sender: sender, First: testNow, Last: testNow}
		row.DriverProblem = device.DriverProblem{Kind: driver.OutOfRange, Field: "temp", Count: count, Example: "99"}
		return []intake.ProblemRow{row}
	}
	at := testNow.UnixMilli()
	r.reports = []intake.Report{ // the device a has moved from the second node to the first
		{Senders: []intake.SenderRow{{Sender: "a", Driver: 1, Time: at}}, More: map[int]int{1: 10}, Problems: problem("a", 2)},
		{Senders: []intake.SenderRow{{Sender: "a", Time: at - 1}, {Sender: "b", Time: at}}, Problems: problem("b", 5)},
	}
	r.expect("GET /types/heater", "", 200, `"devices":11}`, `"unmatched":1,`, `"count":7,`, `"device":"b"`, "node-3", "raw IS NOT NULL")

	const group = "tags.site = 'rome'"
	r.groups.Set(group, "a")
	secret := r.Create(users.User{Name: "lia", Role: users.Viewer, Devices: group})
	apitest.Expect(t, r.As(secret, "GET", "types/heater", ""), 200,
		`"devices":1}`, `"unmatched":0,`, `"count":2,`, `!"device":"b"`, "!node-3", "!raw", "!'c'")
	apitest.Expect(t, r.As(secret, "GET", "types", ""), 200, "heater", "!'c'")
}

func TestFieldsAreCheckedBeforeAnyIsWritten(t *testing.T) {
	r := newRig(t)
	r.expect("PUT /types/heater", heater, 201)
	for body, want := range map[string]string{
		`{}`:                       "its writable fields are target, eco, boost, mode",
		`{"eco":true,"target":31}`: "a number from 5 to 30",
		`{"eco":true,"temp":20}`:   "cannot be set",
		`{"eco":true,"targt":20}`:  "did you mean",
		`{"eco":true,"ECO":false}`: "given twice",
		`{"boost":"long"}`:         "a whole number",
	} {
		r.expect("POST /devices/a/fields", body, 400, want)
	}
	r.expect("POST /devices/c/fields", `{"eco":true}`, 409, "has no type")
	if len(r.forwarded) > 0 {
		t.Errorf("refused requests have written %s", r.forwarded)
	}
}

func TestDesiredPropertiesAreWrittenTogetherAndFirst(t *testing.T) {
	r := newRig(t)
	r.expect("PUT /types/heater", heater, 201)
	const values = `{"mode":"AUTO","boost":15,"target":21.0,"eco":"on"}`
	want := []string{
		`PATCH twins/a {"properties":{"desired":{"heat":{"eco":true,"target":21}}}}`,
		`POST twins/a/methods {"methodName":"boost","payload":{"minutes":15}}`,
		`POST devices/a/commands ` + string(rest.Marshal(device.CommandInput{Body: "AUTO", Topic: "cmd/a/mode"})),
	}
	r.expect("POST /devices/a/fields", values, 200, `"payload":"done"`)
	if !slices.Equal(r.forwarded, want) {
		t.Errorf("got %s, want %s", r.forwarded, want)
	}

	r.forwarded, r.methodStatus = nil, 500
	r.expect("POST /devices/a/fields?module=m", values, 409, "cannot set boost after setting eco, target", "status 500")
	if len(r.forwarded) != 2 || !strings.HasPrefix(r.forwarded[1], "POST twins/a/modules/m/methods ") {
		t.Errorf("with a module whose method fails, the writes are %s", r.forwarded)
	}
}

func TestAPreviewIsLimitedAndStoresNothing(t *testing.T) {
	r := newRig(t)
	request := func(samples ...driver.Sample) string { return heaterWith(`"samples":` + string(rest.Marshal(samples))) }
	r.expect("POST /type-preview", request(driver.Sample{Body: `{"raw":215}`}, driver.Sample{Body: `{"raw":999}`}), 200, `"temp":21.5`, "outOfRange")
	batch := driver.Sample{Body: "[" + strings.Repeat(`{"raw":1},`, previewReadings) + `{"raw":1}]`}
	w := r.expect("POST /type-preview", request(batch), 200)
	if n := len(decoded[Preview](t, w.Body.Bytes()).Results[0].Readings); n != previewReadings {
		t.Errorf("the preview of a large batch has %d readings", n)
	}
	r.expect("POST /type-preview", request(batch, driver.Sample{Hex: "xy"}), 400, "sample 2")
	r.expect("POST /type-preview", request(make([]driver.Sample, maxSamples+1)...), 400, "at most 100 samples")
	r.expect("GET /types", "", 200, `"types":[]`)
}

func TestSamplesBeginWithTheNewestMessageOfEachDevice(t *testing.T) {
	r := newRig(t)
	message := func(id string, age time.Duration, body string) history.Row {
		return history.Row{Key: []byte(id), Time: testNow.Add(-age).UnixMilli(), Body: []byte(body)}
	}
	ofModule := message("a", 0, `{"level":4}`)
	ofModule.Module = []byte("m")
	r.past.reader.Sources = map[string][][]history.Row{history.Devices: {{
		message("c", 8*24*time.Hour, `{"level":0}`), message("b", 48*time.Hour, "\xff\x00"),
		message("a", time.Hour, `{"level":1}`), message("a", time.Minute, `{"level":2}`), message("a", time.Second, `{"level":3}`),
		message("a", 0, strings.Repeat("x", maxSampleBytes+1)), ofModule,
	}}}
	w := r.expect("GET /type-samples?devices="+url.QueryEscape("deviceId != ''"), "", 200, `"twin":{"tags":`)
	var got []string
	for _, s := range decoded[Samples](t, w.Body.Bytes()).Samples {
		got = append(got, s.Device+" "+s.Body+s.Base64)
	}
	if want := []string{`a {"level":3}`, "b /wA=", `a {"level":2}`, `a {"level":1}`}; !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
	r.expect("GET /type-samples", "", 400, "give the parameter devices")
	r.expect("GET /type-suggestion?name=tank&devices="+url.QueryEscape("deviceId = 'a'"), "", 200, "tank", "level")
	r.expect("GET /type-suggestion?devices="+url.QueryEscape("deviceId = 'c'"), "", 400, "the last 7 days")
}
