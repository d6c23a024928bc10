package streams

import (
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/gemello/gemello/actors/partition/marks"
	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/persistence/eventlog"
	"github.com/gemello/gemello/windows"
)

// missedInput reports whether the core's partition has input before an offset that has arrived since a
// time. If the log does not answer, it reports true, which costs only a needless repair.
func (c *pipelinesCore) missedInput(before int64, since windows.Tick) bool {
	rn, topic := c.runner, c.source.topic
	if before == 0 {
		return false
	}
	ctx, cancel := context.WithTimeout(rn.ctx, missedInputTimeout)
	defer cancel()
	from, err := rn.log.OffsetsSince(ctx, topic, time.UnixMilli(max(since.Millis(), 0)))
	if err != nil {
		return true
	}
	r, err := rn.log.LastMatch(ctx, topic, c.partition, from[c.partition], before, func(r *eventlog.Record) bool {
		return topic != rn.topics.DeviceLog || !slices.ContainsFunc(r.Headers, func(h eventlog.Header) bool {
			return h.Key == device.HeaderKind && string(h.Value) != device.KindTelemetry
		})
	})
	return r != nil || err != nil
}

// missedInputTimeout is short, because the core's other pipelines wait meanwhile.
const missedInputTimeout = 2 * time.Second

// absenceOf returns a mark and a warning if a change creates a deleted pipeline again with the setting repair.
// The mark has the windows that the deleted pipeline has left unwritten. The hub does not repair the written
// windows unasked, because their rows may be those of another query.
func (rn *Runner) absenceOf(c *change) (unwritten []marks.Mark, warnings []string) {
	d, earlier := &c.def, c.earlier
	if d.Repair == 0 || c.how.backfills() || earlier == nil || earlier.read == nil || earlier.rereadsFrom != nil {
		return nil, nil
	}
	now := windows.TickOf(rn.Group.Clocks().Stamp)
	t, _ := rn.topicsOf(d) // a definition that does not compile has no queries
	for _, q := range t.plans[0] {
		from := *earlier.read - d.Late
		if span := earlier.written[q.Into]; !span.IsEmpty() {
			from = span.End()
		}
		unwritten = append(unwritten, marks.Mark{Pipeline: d.Name, From: min(max(from, now-d.Repair), now), To: now})
	}
	return unwritten, []string{fmt.Sprintf(`the pipeline %s was deleted for a while, so its older rows can lack the records that arrived meanwhile; `+
		`to correct those rows, run "gemello pipeline repair %[1]s --from %s"`, d.Name, (*earlier.read - d.Repair).Time().UTC().Format(time.DateOnly))}
}
