package dashboardapi

import (
	"bytes"
	"errors"
	"image"
	"image/jpeg"
	"image/png"
	"strings"
	"testing"
	"time"

	"github.com/gemello/gemello/actors/settings"
	"github.com/gemello/gemello/api/apitest"
	"github.com/gemello/gemello/api/rest"
	"github.com/gemello/gemello/features/dashboards/catalog"
	"github.com/gemello/gemello/internal/users"
)

const mapPanel = `"kind":"map","devices":"SELECT deviceId, tags.position FROM devices"`

func TestPanelsThatCannotWorkAreRefused(t *testing.T) {
	b := newBench(t, time.Minute)
	const series = `"sql":"SELECT System.Timestamp() AS time, humidity FROM devices"`
	for panel, want := range map[string]string{
		`"kind":"control","field":"fan"`:                                  "needs the ID of a device",
		`"kind":"control","device":"@d","field":"fan"`:                    "no variable @d",
		`"kind":"control","device":"d"`:                                   "either field",
		`"kind":"control","device":"d","field":"fan","method":"m"`:        "either field",
		`"kind":"control","device":"d","field":"fan",` + series:           "has no query",
		`"kind":"control","device":"d","method":"m","value":{"a":[1e17]}`: "would round",
		`"kind":"number","field":"fan",` + series:                         "kind control",
		`"kind":"map","devices":"SELECT tags.position FROM devices"`:      "deviceId and a position",
		mapPanel + `,"picture":"https://example.com/a.png"`:               "not a file or an address",
		mapPanel + `,"picture":"p","bounds":[46,9,45,10]`:                 "south, west",
		`"kind":"alarms","devices":"SELECT tags.site FROM devices"`:       "column deviceId",
		`"kind":"states","devices":"SELECT deviceId FROM devices"`:        "has no past",
		`"kind":"columns","secondAxis":{"column":"humidty"},` + series:    "did you mean humidity",
		`"kind":"gauge","secondAxis":{"column":"humidity"},` + series:     "can have a second axis",
	} {
		apitest.Expect(t, b.Call("PUT", "/api/v1/dashboards/d", `{"panels":[{`+panel+`}]}`), 400, want)
	}
}

func TestAControlKeepsTheValueFalse(t *testing.T) {
	b := newBench(t, time.Minute)
	b.create("d", `{"panels":[{"kind":"control","device":"d","field":"fan","value":false}]}`)

	values, _ := b.settings.WithPrefix(settings.Dashboard)
	if stored := string(values["dashboard/d"]); !strings.Contains(stored, `"value":false`) {
		t.Errorf("the dashboard is stored as %s", stored)
	}
}

func TestAListOfAlarmsFollowsTheVariables(t *testing.T) {
	b := newBench(t, time.Minute)
	b.create("d", `{"audience":["everyone"],"variables":[{"name":"site"},{"name":"floor"}],"panels":[
		{"kind":"alarms","devices":"SELECT deviceId FROM devices WHERE tags.site = @site AND tags.floor = @floor"},
		{"kind":"control","device":"d1","field":"fan"}]}`)
	apitest.Expect(t, b.Call("POST", "/api/v1/dashboards/d/data", `{}`), 200, `{"everyDevice":true}`, `{"id":"control"}`)
	apitest.Expect(t, b.Call("POST", "/api/v1/dashboards/d/data", `{"variables":{"site":"milan"}}`), 200, "!everyDevice", "'milan'")
	apitest.Expect(t, b.As(b.CreateUser("duty", users.Viewer, "alarm-*"), "GET", "dashboards/d", ""), 404)
}

func pictureBody(t *testing.T, width int) string {
	t.Helper()
	var file bytes.Buffer
	if err := png.Encode(&file, image.NewGray(image.Rect(0, 0, width, 1))); err != nil {
		t.Fatal(err)
	}
	return string(rest.Marshal(catalog.Picture{Data: file.Bytes()}))
}

func TestAPictureThatWasCutOffIsRefused(t *testing.T) {
	var asPNG, asJPEG bytes.Buffer
	plan := image.NewGray(image.Rect(0, 0, 64, 64))
	if err := errors.Join(png.Encode(&asPNG, plan), jpeg.Encode(&asJPEG, plan, nil)); err != nil {
		t.Fatal(err)
	}
	for _, file := range [][]byte{asPNG.Bytes(), asJPEG.Bytes()} {
		if err := (catalog.Picture{Data: file[:len(file)-14]}).Check(); err == nil || !strings.Contains(err.Error(), "incomplete") {
			t.Errorf("a part of %q: %v", file[:4], err)
		}
		if err := (catalog.Picture{Data: append(file, "what a camera appends"...)}).Check(); err != nil {
			t.Error(err)
		}
	}
}

func TestPicturesBelongToTheirDashboard(t *testing.T) {
	const pictures = "/api/v1/dashboards/d/pictures/"
	b, body := newBench(t, time.Minute), pictureBody(t, 2)
	apitest.Expect(t, b.Call("PUT", pictures+"plan", body), 404)
	b.create("d", `{"audience":["everyone"],"panels":[{`+mapPanel+`,"picture":"plan"},{"kind":"table","sql":"SELECT a FROM open"}]}`)
	svg := catalog.Picture{Data: []byte(`<svg xmlns="http://www.w3.org/2000/svg" onload="alert(1)"/>`)}
	apitest.Expect(t, b.Call("PUT", pictures+"plan", string(rest.Marshal(svg))), 400, "not a PNG or JPEG")
	apitest.Expect(t, b.Call("PUT", pictures+"plan", pictureBody(t, 5000)), 400, "4096 pixels")
	apitest.Expect(t, b.Call("PUT", pictures+"a.png", body), 400, "name of a picture")
	for _, name := range []string{"plan", "unused", "newest"} {
		apitest.Expect(t, b.Call("PUT", pictures+name, body), 204)
	}
	apitest.Expect(t, b.Call("GET", pictures+"plan", ""), 200, body)
	apitest.Expect(t, b.Call("GET", pictures+"unused", ""), 404)
	apitest.Expect(t, b.As(b.CreateUser("lim", users.Viewer, "open"), "GET", "dashboards/d/pictures/plan", ""), 404, "has no picture")

	values, _ := b.settings.WithPrefix(settings.DashboardPicture)
	if got, want := string(values["dashboard-picture/d/plan"]), `{"version":1,`+body[1:]; got != want || len(values) != 2 {
		t.Errorf("%d pictures are stored, and the plan is %s, want %s", len(values), got, want)
	}
	apitest.Expect(t, b.Call("DELETE", "/api/v1/dashboards/d", ""), 204)
	if values, _ = b.settings.WithPrefix(""); len(values) > 0 {
		t.Errorf("%d settings are left", len(values))
	}
}
