package pipelineapi_test

import (
	"strings"
	"testing"

	"github.com/gemello/gemello/api/apitest"
	"github.com/gemello/gemello/internal/users"
	"github.com/gemello/gemello/windows"
)

func TestAdminPipelines(t *testing.T) {
	b := newAdminBench(t)
	if w := b.Call("GET", "/api/v1/pipelines", ""); w.Body.String() != `{"pipelines":[]}` {
		t.Errorf("no pipelines: %s", w.Body)
	}
	w := b.Call("PUT", "/api/v1/pipelines/temp", `{"query":"SELECT 1","late":"5s","outOfOrder":"2s","onLate":"drop","key":"k"}`)
	if w.Code != 200 || !strings.Contains(w.Body.String(), `"state":"running"`) {
		t.Fatalf("%d %s", w.Code, w.Body)
	}
	if d := b.pipelines.Definition; d.Name != "temp" || d.OutOfOrder != 2*windows.Second || b.pipelines.Audit.Actor != "admin" {
		t.Errorf("applied %+v by %+v", d, b.pipelines.Audit)
	}
	w = b.Call("PUT", "/api/v1/pipelines/temp", `{"query":"SELEC 1"}`)
	apitest.WantAdminError(t, w, 400, "ArgumentInvalid")
	if !strings.Contains(w.Body.String(), "1:1: unexpected SELEC") {
		t.Errorf("the place of the error is lost: %s", w.Body)
	}
	for name, body := range map[string]string{"other name": `{"name":"x","query":"q"}`, "no query": `{}`} {
		if w := b.Call("PUT", "/api/v1/pipelines/temp", body); w.Code != 400 {
			t.Errorf("%s: %d", name, w.Code)
		}
	}
	for _, name := range []string{"a%2Fb", "a%20b", strings.Repeat("x", 65), "a%0A"} {
		apitest.WantAdminError(t, b.Call("PUT", "/api/v1/pipelines/"+name, `{"query":"q"}`), 400, "ArgumentInvalid")
	}
	if w := b.Call("GET", "/api/v1/pipelines/temp/explain", ""); w.Body.String() != `{"text":"reads devices","detail":{"name":"temp"}}` {
		t.Errorf("explain: %s", w.Body)
	}
	if w := b.Call("GET", "/api/v1/pipelines/temp/why?key=d1&end=2026-01-02T04:04:05%2B01:00", ""); w.Body.String() != `{"text":"temp d1"}` || !b.pipelines.End.Equal(apitest.Time) {
		t.Errorf("why: %s %s", w.Body, b.pipelines.End)
	}
	apitest.WantAdminError(t, b.Call("GET", "/api/v1/pipelines/temp/why?key=d1&end=noon", ""), 400, "ArgumentInvalid")
	w = b.Call("POST", "/api/v1/pipelines/temp/try?since=2026-01-02T03:04:05Z&limit=1", `{"query":"SELECT n INTO o FROM s","inputs":{"s":"devices"}}`)
	if want := `{"outputs":[{"topic":"o","rows":[{"key":"d1","value":{"n":1}}],"more":2}],"refused":[],"late":[]}`; w.Body.String() != want ||
		!b.pipelines.End.Equal(apitest.Time) || b.pipelines.Definition.Name != "temp" || b.pipelines.Definition.Inputs.String() != "s=devices" {
		t.Errorf("try: %s, of %+v", w.Body, b.pipelines.Definition)
	}
	apitest.WantAdminError(t, b.Call("POST", "/api/v1/pipelines/temp/try?since=2026-01-02T03:04:05Z&limit=0", `{"query":"SELECT n INTO o FROM s"}`), 400, "ArgumentInvalid")
	apitest.WantAdminError(t, b.Call("POST", "/api/v1/pipelines/temp/try?since=noon", `{"query":"SELECT n INTO o FROM s"}`), 400, "ArgumentInvalid")
	if w := b.Call("DELETE", "/api/v1/pipelines/temp", ""); w.Code != 204 {
		t.Errorf("delete: %d", w.Code)
	}
	apitest.WantAdminError(t, b.Call("DELETE", "/api/v1/pipelines/temp", ""), 404, "NotFound")
}

func TestBodiesAreReadAsEditorsSaveThem(t *testing.T) {
	b := newAdminBench(t)
	if w := b.Call("PUT", "/api/v1/pipelines/a", "\ufeff"+`{"query":"SELECT 'Büro'"}`); w.Code != 200 || b.pipelines.Definition.Query != "SELECT 'Büro'" {
		t.Errorf("a mark: %d %s", w.Code, w.Body)
	}
	w := b.Call("PUT", "/api/v1/pipelines/b", "{\n\"query\":\"SELECT 'B\xfcro'\"}")
	if w.Code != 400 || !strings.Contains(w.Body.String(), "line 2: the byte 0xfc") {
		t.Errorf("Windows-1252: %d %s", w.Code, w.Body)
	}
}

func TestAdminAppliesPipelinesAsOneChange(t *testing.T) {
	b := newAdminBench(t)
	for _, tt := range []struct {
		body   string
		status int
		says   string
	}{
		{`{"pipelines":[{"name":"a","query":"SELECT 1"},{"name":"b","query":"SELECT 2","on_late":"drop"}]}`, 200, `"onLate":"drop"`},
		{`{"pipelines":[]}`, 400, "1 to 1000"},
		{`{"pipelines":[{"name":"a/b","query":"SELECT 1"}]}`, 400, "a/b"},
		{`{"pipelines":[{"name":"c"}]}`, 400, `pipeline \"c\": query: `},
		{`{"pipelines":[{"name":"c","query":"SELECT 1"},{"name":"c","query":"SELECT 2"}]}`, 400, "no other pipeline in the list"},
		{`{"pipelines":[{"name":"c","query":"SELECT 1"},{"name":"d","query":"SELEC 2"}]}`, 400, "unexpected SELEC"},
	} {
		if w := b.Call("PUT", "/api/v1/pipelines", tt.body); w.Code != tt.status || !strings.Contains(w.Body.String(), tt.says) {
			t.Errorf("%s: %d %s, want %d with %q", tt.body, w.Code, w.Body, tt.status, tt.says)
		}
	}
	if w := b.Call("GET", "/api/v1/pipelines", ""); strings.Count(w.Body.String(), `"name":`) != 2 {
		t.Errorf("after all of them: %s", w.Body)
	}
}

func TestAPipelineReadsOnlyWhatItsUserMayRead(t *testing.T) {
	b := newAdminBench(t)
	secret := b.CreateUser("oli", users.Operator)
	for _, body := range []string{
		`{"name":"p","query":"SELECT * INTO copy FROM [gemello.device-log]"}`,
		`{"name":"p","query":"WITH s AS (SELECT * FROM [gemello.webhook.pager]) SELECT * INTO copy FROM s"}`,
		`{"name":"p","query":"SELECT * INTO copy FROM source","inputs":{"source":"gemello.webhook.pager"}}`,
	} {
		for _, r := range [][3]string{
			{"PUT", "pipelines/p", body}, {"PUT", "pipelines", `{"pipelines":[` + body + `]}`},
			{"POST", "pipelines/p/check", body}, {"POST", "pipelines/p/try?since=2030-01-01T00:00:00Z", body},
		} {
			apitest.WantRefusal(t, b.As(secret, r[0], r[1], r[2]), 403, "cannot read topic")
		}
	}
}
