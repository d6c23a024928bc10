package inspect

import (
	"context"
	"fmt"
	"maps"
	"slices"

	"github.com/gemello/gemello/internal/duration"
	"github.com/gemello/gemello/internal/shellword"
	"github.com/gemello/gemello/persistence/eventlog"
	"github.com/gemello/gemello/sql"
	"github.com/gemello/gemello/windows"
)

// retentionWarnings returns a warning for each source whose retention is shorter than the windows over it.
func (ins *Inspector) retentionWarnings(ctx context.Context, queries []*sql.Query) (list []string) {
	spans := map[string]windows.Tick{}
	for _, q := range queries {
		ins.addWindowSpans(spans, q, 0)
	}
	if len(spans) == 0 {
		return nil
	}

	ctx, cancel := context.WithTimeout(ctx, FieldTimeout)
	defer cancel()
	topics := slices.Sorted(maps.Keys(spans))
	configs, _ := ins.Log.DescribeConfigs(ctx, topics...) // a warning is not worth failing the request

	for _, topic := range topics {
		kept, known := configs[topic].Number(eventlog.ConfigRetention)
		expires := known && kept >= 0 && configs[topic].HasPolicy("delete")
		if expires && kept < spans[topic].Millis() {
			list = append(list, ins.retentionWarning(topic, spans[topic], windows.TickOfMillis(kept)))
		}
	}
	return list
}

// retentionWarning returns the text for a topic whose retention is shorter than the span of its windows.
func (ins *Inspector) retentionWarning(topic string, span, retention windows.Tick) string {
	enough := fmt.Sprintf("%dd", span/windows.Day+2) // with room for late records and clock changes
	remedy := fmt.Sprintf(`run "%s"`, shellword.Gemello("topic", "set").Operands(topic).With("--retention", enough))
	if topic == ins.Topics.DeviceLog {
		remedy = "set log.retention to " + enough
	}

	return fmt.Sprintf("a window, with any HOLD, GRACE or WITHIN, covers up to %s, but the retention of topic %s is only %s, "+
		"so a backfill may leave out rows, and an edit may take over only with the next window; the open windows are safe; to avoid both limits, %s, or add up the rows of shorter windows from a topic that is kept for that long",
		duration.Format(span.Duration()), topic, duration.Format(retention.Duration()), remedy)
}

// addWindowSpans notes, for each source of q, how much time the windows over the source cover. span is
// the time that the readers of q cover. [sql.Query.Lookback] would not do, because its margin for
// clock changes would make a local week longer than a retention of 7 days.
func (ins *Inspector) addWindowSpans(spans map[string]windows.Tick, q *sql.Query, span windows.Tick) {
	if q.Window != nil {
		hold, _ := q.Operator.(sql.Hold)
		span += q.Window.Size + q.Grace + hold.Lookback
	}
	if q.Dedup != nil {
		span += q.Dedup.Within
	}

	if q.IsLeaf() && span > 0 {
		topic := ins.catalog.SourceTopic(q)
		spans[topic] = max(spans[topic], span)
	}

	for _, in := range q.Reads() {
		for _, part := range in.Query.Parts() {
			ins.addWindowSpans(spans, part, span)
		}
	}
}
