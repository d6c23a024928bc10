package webhook

import (
	"strings"
	"testing"

	"github.com/gemello/gemello/sinks/definition"
)

func TestPlaceholdersWithoutAValueGetAWarning(t *testing.T) {
	url := newReceiver(t).URL
	columns := []string{"deviceId", "hottest"}
	o := SinkOptions{Private: true, Columns: func() []string { return columns }}
	s := newSink(t, definition.Sink{Webhook: url, Secret: testSecret, Template: `{"text":"{{DEVICEID}} {{at.city}} {{$id}}"}`}, o)
	want := func(text string) {
		t.Helper()
		if got := strings.Join(s.Warnings(), "\n"); !strings.Contains(got, text) || text == "" && got != "" {
			t.Errorf("warnings %q, want %q", got, text)
		}
	}
	want("template's {{at}}; its columns are deviceId, hottest")
	columns = append(columns, "at")
	want("")

	columns = nil
	want("")
	if err := s.post(t.Context(), testAlert(`{"deviceId":"d1"}`)); err != nil {
		t.Fatal(err)
	}
	want("no delivered row has had a column for the template's {{at}};")
	s.placeholders.Observe(testAlert(`{"at":null}`).Row)
	want("")

	s = newSink(t, definition.Sink{Webhook: url + "/{{deviceId}}", Headers: "Title: {{deviceId}}"}, o)
	want("the URL has a placeholder")
	want("a header has a placeholder")
}
