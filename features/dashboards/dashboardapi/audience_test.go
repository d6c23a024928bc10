package dashboardapi

import (
	"bytes"
	"image"
	"image/png"
	"strings"
	"testing"
	"time"

	"github.com/gemello/gemello/api/apitest"
	"github.com/gemello/gemello/api/export"
	"github.com/gemello/gemello/api/rest"
	"github.com/gemello/gemello/features/dashboards/catalog"
	"github.com/gemello/gemello/internal/users"
)

// floorPlan returns a dashboard with some further members, which must end with a comma.
func floorPlan(members string) string {
	return `{` + members + `"description":"The vault","panels":[
		{"kind":"map","picture":"plan","devices":"SELECT deviceId, tags.plan FROM devices"}, {"kind":"table","sql":"SELECT a FROM open"}]}`
}

// uploadPlan returns the warnings in the response's header.
func (b *bench) uploadPlan() string {
	b.T.Helper()
	var file bytes.Buffer
	if err := png.Encode(&file, image.NewGray(image.Rect(0, 0, 1, 1))); err != nil {
		b.T.Fatal(err)
	}
	response := b.Call("PUT", "/api/v1/dashboards/site/pictures/plan", string(rest.Marshal(catalog.Picture{Data: file.Bytes()})))
	return apitest.Expect(b.T, response, 204).Header().Get(export.HeaderWarnings)
}

func TestOnlyTheAudienceGetsADashboard(t *testing.T) {
	t.Parallel()
	b := newBench(t, time.Minute)
	secrets := map[string]string{
		"mia": b.viewerOf("mia", milan), "rita": b.viewerOf("rita", rome),
		"lobby": b.CreateUser("lobby", users.Viewer, "open"), "vic": b.CreateUser("vic", users.Viewer),
	}
	routes := [][2]string{{"GET", "dashboards/site"}, {"POST", "dashboards/site/data"}, {"GET", "dashboards/site/pictures/plan"}}
	ask := func(name string, route [2]string, status int, texts ...string) {
		t.Helper()
		apitest.Expect(t, b.As(secrets[name], route[0], route[1], map[string]string{"POST": "{}"}[route[0]]), status, texts...)
	}
	const absent = `the dashboard \"site\" does not exist`
	ask("mia", routes[2], 404, absent)
	b.create("site", floorPlan(""))
	b.uploadPlan()
	for members, want := range map[string]string{
		``:                                   "vic",
		`"audience":["everyone"],`:           "mia rita lobby vic",
		`"audience":["unlimited"],`:          "vic",
		`"audience":["tags.site='rome'"],`:   "rita vic",
		`"audience":["tags.site = 'Rome'"],`: "vic",
		`"audience":["` + milan + `","` + rome + `"],`: "mia rita vic",
	} {
		apitest.Expect(t, b.Call("PUT", "/api/v1/dashboards/site", floorPlan(members)), 200)
		for name := range secrets {
			if !strings.Contains(want, name) {
				ask(name, [2]string{"GET", "dashboards"}, 200, `{"dashboards":[]}`)
				for _, route := range routes {
					ask(name, route, 404, absent)
				}
				continue
			}
			ask(name, [2]string{"GET", "dashboards"}, 200, "The vault", "!groups")
			ask(name, routes[0], 200, "The vault", "!warnings")
			ask(name, routes[1], 200)
			if name == "mia" {
				ask(name, routes[0], 200, "!audience", "!rome")
				ask(name, routes[1], 200, milan, "!rome")
				ask(name, routes[2], 200)
			}
		}
	}
}

func TestStoringWarnsOfAGroupThatNoUserHas(t *testing.T) {
	t.Parallel()
	b := newBench(t, time.Minute)
	put := func(body string, texts ...string) {
		t.Helper()
		apitest.Expect(t, b.Call("PUT", "/api/v1/dashboards/site", body), 200, texts...)
	}
	b.create("site", floorPlan(""))
	b.viewerOf("mia", milan)
	put(floorPlan(""), "!warnings")
	put(floorPlan(`"audience":["everyone"],`), "!warnings")
	put(floorPlan(`"audience":["tags.site='milan'"],`), "!warnings")
	put(floorPlan(`"audience":["`+rome+`"],`), "which no user has")
	if warnings := b.uploadPlan(); !strings.Contains(warnings, "which no user has") {
		t.Errorf("an upload has the warnings %q", warnings)
	}
	apitest.Expect(t, b.Call("GET", "/api/v1/dashboards", ""), 200, `"groups":["`+milan+`"]`)
}

func TestABadAudienceOrZoneIsRefused(t *testing.T) {
	t.Parallel()
	b := newBench(t, time.Minute)
	for members, want := range map[string]string{
		`"audience":null,`:                      "is empty",
		`"audience":[],`:                        "is empty",
		`"audience":["rita"],`:                  "is not an audience",
		`"audience":["everyone","tags.a = 1"],`: "the only entry",
		`"timeZone":"Europe/Roma",`:             "Europe/Rome",
		`"timeZone":"+01:00",`:                  "is not a time zone",
		`"timeZone":"W. Europe Standard Time",`: "is not a time zone",
	} {
		apitest.Expect(t, b.Call("PUT", "/api/v1/dashboards/site", floorPlan(members)), 400, want)
	}
}

func TestDashboardsInDifferentZonesShareNoResult(t *testing.T) {
	t.Parallel()
	b := newBench(t, time.Minute)
	b.past.Add("devices", "a", 12*time.Hour+30*time.Minute, `{}`) // 00:30 in Rome
	for zone, want := range map[string]string{"UTC": `{"n":0}`, "Europe/Rome": `{"n":1}`} {
		name := strings.ReplaceAll(zone, "/", "-")
		b.create(name, `{"timeZone":"`+zone+`","range":"today","panels":[{"kind":"number","sql":"SELECT COUNT(*) AS n FROM devices"}]}`)
		apitest.Expect(t, b.Call("POST", "/api/v1/dashboards/"+name+"/data", "{}"), 200, want)
	}
}
