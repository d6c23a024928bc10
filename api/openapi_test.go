package api

import (
	"encoding/json"
	"net/http"
	"slices"
	"strings"
	"testing"

	"github.com/gemello/gemello/device"
)

// Most answers are held against the document where their rules are tested, by
// AdminClient.Call; these are the others.
func TestAnswersAreAsDocumented(t *testing.T) {
	b := newAdminBench(t, func(o *AdminOptions) {
		o.Jobs = &fakeJobs{jobs: map[string]device.Job{}}
		o.Methods = &fakeMethods{result: device.MethodResult{Status: 200, Payload: []byte(`{"done":true}`)}}
	})
	for _, r := range []struct {
		method, path, body string
		status             int
	}{
		{"PUT", "devices/d", `{}`, 201},
		{"GET", "devices/d", "", 200},
		{"PUT", "devices/d/modules/m", `{"managedBy":"me"}`, 201},
		{"PUT", "devices/d/modules/m", `{}`, 200},
		{"GET", "devices/d/modules/m", "", 200},
		{"GET", "devices/d/modules", "", 200},
		{"PUT", "twins/d", `{"tags":{"site":"a"}}`, 200},
		{"PATCH", "twins/d/modules/m", `{"properties":{"desired":{"rate":5}}}`, 200},
		{"GET", "twins/d/modules/m", "", 200},
		{"POST", "twins/d/methods", `{"methodName":"reboot"}`, 200},
		{"POST", "twins/d/modules/m/methods", `{"methodName":"reboot","payload":[1]}`, 200},
		{"DELETE", "devices/d/modules/m", "", 204},
		{"PUT", "jobs/j", someJob, 200},
		{"GET", "jobs/j", "", 200},
		{"GET", "jobs", "", 200},
		{"POST", "jobs/j/cancel", "", 200},
	} {
		if w := b.Call(r.method, "/api/v1/"+r.path, r.body); w.Code != r.status {
			t.Errorf("%s %s: %d %s", r.method, r.path, w.Code, w.Body)
		}
	}
}

func TestSchemasRefuse(t *testing.T) {
	b := newAdminBench(t)
	for _, text := range []string{
		`{"name":"p"}`, `{"name":1,"permissions":[]}`, `{"name":"p","permissions":["Everything"]}`, `{"name":"p","permissions":[],"key":"k"}`, `[]`, `null`,
	} {
		if b.CheckSchema("Policy", text) == nil {
			t.Errorf("%s was accepted", text)
		}
	}
	if err := b.CheckSchema("Policy", `{"name":"p","permissions":["RegistryRead"]}`); err != nil {
		t.Error(err)
	}
}

// Package test/node compares the routes below /api/v1 with the document.
func TestTheDocumentHasAllProbes(t *testing.T) {
	b := newAdminBench(t, func(o *AdminOptions) { o.Metrics, o.OpenMetrics = http.NotFoundHandler(), true })
	there := []string{"GET /debug/pprof/{profile}"}
	for path := range b.admin.probes {
		there = append(there, "GET /"+path)
	}
	slices.Sort(there)
	documented := slices.DeleteFunc(b.Documented(), func(o string) bool { return strings.Contains(o, " /api/v1/") })
	if !slices.Equal(documented, there) {
		t.Errorf("openapi.json has %v, want %v", documented, there)
	}
	if w := b.Call("GET", "/api/v1/openapi.json", ""); w.Code != 200 || !json.Valid(w.Body.Bytes()) {
		t.Errorf("openapi.json: status %d", w.Code)
	}
}
