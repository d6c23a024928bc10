package pipelineapi_test

import (
	"encoding/json"
	"errors"
	"fmt"
	"net/http/httptest"
	"strings"
	"testing"

	"github.com/gemello/gemello/api/apitest"
	"github.com/gemello/gemello/api/pipelineapi"
	"github.com/gemello/gemello/api/rest"
	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/device/query"
	"github.com/gemello/gemello/sql/syntax"
)

// tryEvents posts a trial as who wants events does.
func (b *adminBench) tryEvents(body string) *httptest.ResponseRecorder {
	b.T.Helper()
	return b.Call("POST", "/api/v1/pipelines/p/try", body, "Accept", "text/event-stream")
}

func TestEventsOfATrial(t *testing.T) {
	b := newAdminBench(t)
	b.pipelines.Events = []pipelineapi.TrialEvent{
		{Name: "row", Data: pipelineapi.TriedRow{Topic: "o", TrialRow: pipelineapi.TrialRow{Key: "d1", Value: json.RawMessage(`{"n":1}`)}}},
		{Name: "late", Data: pipelineapi.Refusal{Reason: "late", Source: "s", Key: "d1"}},
		{Name: "time", Data: pipelineapi.PipelineTime{Now: apitest.Time}},
	}
	b.pipelines.Tried = pipelineapi.TrialEnd{Records: 3, Rows: 1}
	w := b.tryEvents(`{"query":"SELECT 1","since":"2026-01-02T03:04:05Z"}`)
	text := w.Body.String()
	if w.Code != 200 || w.Header().Get("Content-Type") != "text/event-stream" || !b.pipelines.End.Equal(apitest.Time) ||
		!strings.HasPrefix(text, "event: row\ndata: {\"topic\":\"o\",\"key\":\"d1\",\"value\":{\"n\":1}}\n\nevent: late\ndata: {\"reason\":\"late\",\"source\":\"s\",\"key\":\"d1\"}\n\nevent: time\ndata: {\"now\":") ||
		!strings.HasSuffix(text, "event: end\ndata: {\"records\":3,\"rows\":1,\"cut\":null}\n\n") {
		t.Errorf("%d %v %s", w.Code, w.Header(), text)
	}
	b.pipelines.Err = errors.New("boom")
	if text := b.tryEvents(`{"query":"SELECT 1","since":"2026-01-02T03:04:05Z"}`).Body.String(); !strings.Contains(text, "event: error\ndata: {\"error\":{\"code\":\"ServerError\"") {
		t.Errorf("an error on the way: %s", text)
	}
}

func TestATrialThatCantBeginIsAnError(t *testing.T) {
	b := newAdminBench(t)
	apitest.WantAdminError(t, b.tryEvents(`{"query":"SELECT 1"}`), 400, "ArgumentInvalid")
	b.pipelines.Err = fmt.Errorf("two run: %w", device.ErrBusy)
	apitest.WantAdminError(t, b.tryEvents(`{"query":"SELECT 1","since":"2026-01-02T03:04:05Z"}`), 429, "ThrottlingException")
	b.pipelines.Err = fmt.Errorf("%w: %w", rest.ErrSQL, fmt.Errorf("pipeline: %w", &syntax.Error{Line: 3, Column: 8, Msg: "no", Expected: "FROM"}))
	w := b.tryEvents(`{"query":"SELECT 1","since":"2026-01-02T03:04:05Z"}`)
	apitest.WantAdminError(t, w, 400, "ArgumentInvalid")
	if !strings.Contains(w.Body.String(), `"line":3,"column":8,"expected":"FROM"}`) {
		t.Errorf("the place is lost: %s", w.Body)
	}
	_, err := query.Parse("SELECT *\nFROM things")
	if got := rest.PlaceOf(err); got != (rest.Place{Line: 2, Column: 6, Expected: "devices, devices.modules or devices.jobs"}) {
		t.Errorf("the place in a device query: %+v", got)
	}
}
