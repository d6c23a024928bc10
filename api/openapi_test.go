package api

import (
	"encoding/json"
	"maps"
	"net/http"
	"net/http/httptest"
	"slices"
	"strconv"
	"strings"
	"sync"
	"testing"

	"github.com/gemello/gemello/device"
)

type apiDocument struct {
	Paths      map[string]map[string]json.RawMessage
	Components struct {
		Schemas   map[string]*schema
		Responses map[string]apiResponse
	}
}

type apiOperation struct {
	RequestBody struct{ Content map[string]apiContent }
	Responses   map[string]apiResponse
}

type apiResponse struct {
	Ref     string `json:"$ref"`
	Content map[string]apiContent
}

type apiContent struct{ Schema *schema }

var theAPI = sync.OnceValue(func() *apiDocument {
	var d apiDocument
	text, err := openAPIDocument()
	if err == nil {
		err = json.Unmarshal(text, &d)
	}
	if err != nil {
		panic(err)
	}
	return &d
})

// The document has the routes that there are, and no others.
func TestTheDocumentHasAllRoutes(t *testing.T) {
	b := newAdminBench(t, func(o *AdminOptions) { o.Metrics = http.NotFoundHandler() })
	there := map[string]bool{"GET /debug/pprof/{profile}": true}
	for path := range b.admin.probes {
		there["GET /"+path] = true
	}
	for _, r := range b.admin.routes {
		for method := range r.methods {
			there[method+" /api/v1/"+r.path] = true
		}
	}
	for path, item := range theAPI().Paths {
		for method := range item {
			if method == "parameters" {
				continue
			}
			if route := strings.ToUpper(method) + " " + path; !there[route] {
				t.Errorf("openapi.json has %s, which is no route", route)
			} else {
				delete(there, route)
			}
		}
	}
	for _, route := range slices.Sorted(maps.Keys(there)) {
		t.Errorf("openapi.json lacks %s", route)
	}
	if w := b.call("GET", "/api/v1/openapi.json", ""); w.Code != 200 || !json.Valid(w.Body.Bytes()) {
		t.Errorf("openapi.json: status %d", w.Code)
	}
}

// Most answers are held against the document where their rules are tested, by
// adminBench.call; these are the others.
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
		if w := b.call(r.method, "/api/v1/"+r.path, r.body); w.Code != r.status {
			t.Errorf("%s %s: %d %s", r.method, r.path, w.Code, w.Body)
		}
	}
}

// checkAnswer compares a request and its answer with the document.
func (b *adminBench) checkAnswer(method, path, request string, w *httptest.ResponseRecorder) {
	b.t.Helper()
	path, _, _ = strings.Cut(path, "?")
	below, ok := strings.CutPrefix(path, "/api/v1/")
	if !ok {
		return
	}
	segments := strings.Split(strings.TrimSuffix(below, "/"), "/")
	i := slices.IndexFunc(b.admin.routes, func(r adminRoute) bool { return r.fits(segments) })
	if i < 0 {
		return
	}
	text := theAPI().Paths["/api/v1/"+b.admin.routes[i].path][strings.ToLower(method)]
	if text == nil {
		return
	}
	var o apiOperation
	if err := json.Unmarshal(text, &o); err != nil {
		b.t.Fatal(err)
	}
	if in := o.RequestBody.Content["application/json"].Schema; in != nil && w.Code < 300 {
		if err := in.check(decoded(b.t, []byte(strings.TrimPrefix(request, "\ufeff"))), true); err != nil {
			b.t.Errorf("openapi.json: request of %s %s: %v", method, path, err)
		}
	}
	answer, ok := o.Responses[strconv.Itoa(w.Code)]
	if !ok {
		answer = o.Responses["default"]
		if w.Code < 300 {
			b.t.Errorf("openapi.json: %s %s answers %d, which is not there", method, path, w.Code)
		}
	}
	if answer.Ref != "" {
		answer = theAPI().Components.Responses[answer.Ref[strings.LastIndex(answer.Ref, "/")+1:]]
	}
	kind, _, _ := strings.Cut(header(w, "Content-Type"), ";")
	content, ok := answer.Content[kind]
	if !ok && w.Body.Len() > 0 {
		b.t.Errorf("openapi.json: %s %s answers %d with %s, which is not there", method, path, w.Code, kind)
	}
	var bodies []string
	switch kind {
	case "application/json":
		bodies = []string{w.Body.String()}
	case "application/x-ndjson":
		bodies = strings.Split(strings.TrimSuffix(w.Body.String(), "\n"), "\n")
	}
	for _, body := range bodies {
		if body == "" {
			continue
		}
		if err := content.Schema.check(decoded(b.t, []byte(body)), false); err != nil {
			b.t.Errorf("openapi.json: answer %d of %s %s: %v\n%s", w.Code, method, path, err, body)
		}
	}
}

func decoded(t *testing.T, text []byte) (v any) {
	t.Helper()
	if err := json.Unmarshal(text, &v); err != nil {
		t.Fatalf("%v: %s", err, text)
	}
	return v
}
