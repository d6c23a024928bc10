package pipelineadmin

import (
	"context"
	"strings"
	"testing"
	"time"

	"github.com/gemello/gemello/hub/pastsql"
	"github.com/gemello/gemello/sql/pipeline"
	"github.com/gemello/gemello/windows"
)

// rereadPast has replaced the readings of one minute.
type rereadPast struct {
	pastsql.Rewriter
	pastsql.Repairs
	at   time.Time
	kept time.Duration
}

func (p rereadPast) Changed(context.Context) (windows.Span, error) {
	return windows.SpanOfMillis(p.at.UnixMilli(), p.at.Add(time.Minute).UnixMilli()), nil
}

func (p rereadPast) Keeps(context.Context, string) (pastsql.Kept, error) {
	return pastsql.Kept{Log: p.kept}, nil
}

func TestAStartBeforeTheEndOfARereadGetsAWarning(t *testing.T) {
	t.Parallel()
	const plain, hourly = "SELECT v INTO t FROM devices", "SELECT SUM(v) AS s INTO t FROM devices GROUP BY TumblingWindow(hour, 1)"
	at := time.Date(2020, 1, 2, 12, 0, 1, 0, time.UTC)
	for _, c := range []struct {
		query      string
		from, kept time.Duration
		want       string
	}{
		{plain, 0, pastsql.Forever, "gemello sql"},
		{plain, 30 * time.Minute, pastsql.Forever, ""},
		{plain, 0, time.Hour, ""},
		{hourly, -time.Hour, pastsql.Forever, "pipeline repair p --from 2020-01-02T12:00:00Z"},
		{hourly, 30 * time.Minute, pastsql.Forever, "pipeline repair p"},
		{"SELECT v INTO t FROM other", 0, pastsql.Forever, ""},
	} {
		past := rereadPast{at: at, kept: c.kept}
		list := Pipelines{Rewriter: past, Past: past}.rereadWarnings(t.Context(), pipeline.Definition{Name: "p", Query: c.query, Early: pipeline.DefaultEarly}, at.Add(c.from))
		if got := strings.Join(pipeline.Texts(list), ""); !strings.Contains(got, c.want) || (got == "") != (c.want == "") {
			t.Errorf("%+v: the warning is %q", c, got)
		}
	}
}
