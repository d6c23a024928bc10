package actors_test

import (
	"strings"
	"testing"

	"github.com/gemello/gemello/actors/partition/pipelines"
	"github.com/gemello/gemello/actors/streams/inspect"
	"github.com/gemello/gemello/persistence/eventlog"
	"github.com/gemello/gemello/sql/pipeline"
)

func TestAWindowLongerThanTheRetentionGetsAWarning(t *testing.T) {
	t.Parallel()
	h := newHarness(t)
	h.start()
	defer h.stop()
	h.createTopic("daily", 1)
	const week, days400 = "604800000", "34560000000"
	for _, c := range []struct{ retention, window, want string }{
		{week, "Tumbling(month, 1)", "gemello topic set daily --retention 33d"},
		{week, "Tumbling(week, 1) HOLD Duration(hour, 2)", "the retention of topic daily is only 7d"},
		{week, "Tumbling(week, 1, 'Europe/Rome')", ""},
		{days400, "Tumbling(year, 1, 'Europe/Rome')", ""},
		{"-1", "Tumbling(year, 2)", ""},
	} {
		if err := h.log.AlterConfig(t.Context(), "daily", eventlog.ConfigRetention, c.retention); err != nil {
			t.Fatal(err)
		}
		d := pipelines.Definition{Name: "p", Early: pipelines.DefaultEarly, Query: "SELECT COUNT(*) AS n INTO o FROM daily GROUP BY " + c.window}
		h.eventually("the warnings for "+c.window, func() bool { // a slow log gives no warning
			got := strings.Join(pipeline.Texts(h.node.UnknownFields(t.Context(), d.EnsureDefaults(), inspect.Samples{})), "\n")
			return strings.Contains(got, c.want) && (got == "") == (c.want == "")
		})
	}
}
