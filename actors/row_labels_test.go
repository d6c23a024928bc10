package actors_test

import (
	"fmt"
	"testing"
	"time"

	"github.com/gemello/gemello/actors/streams/change"
	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/persistence/eventlog"
	"github.com/gemello/gemello/sql/pipeline"
	"github.com/gemello/gemello/windows"
	"github.com/gemello/gemello/windows/rowid"
)

// label waits for the row of a window in the topic meters whose version is greater than after.
func (h *harness) label(end string, after uint64) (label rowid.Label) {
	h.t.Helper()
	h.waitFor("a newer row for "+end, func() bool {
		stable, err := h.log.Stable(h.t.Context(), "meters")
		if err != nil {
			return false
		}
		found, _ := h.log.FirstMatch(h.t.Context(), "meters", 0, 0, stable[0], func(r *eventlog.Record) bool {
			l, _ := rowid.Parse(eventlog.HeaderValue(r, rowid.Header), r.Key)
			label = l
			return l.Version > after && l.End.Time().UTC().Format(time.TimeOnly) == end
		})
		return found != nil
	})
	return label
}

func TestVersionsRiseWithEachRun(t *testing.T) {
	if testing.Short() {
		t.Skip("slow: starts a pipeline five times")
	}
	t.Parallel()
	h := newHarness(t)
	h.start()
	defer h.stop()
	h.createOldTopic(1)
	h.createTopic("meters", 1)
	d := pipeline.Default()
	apply := func(how change.How, most int) {
		t.Helper()
		d.Name, d.Late = "meters", windows.Hour
		d.Query = fmt.Sprintf(backfillQuery, "deviceId", "meters") + fmt.Sprint(" HAVING COUNT(*) < ", most)
		if _, err := h.node.ApplyAs(t.Context(), device.Audit{}, how, d); err != nil {
			t.Fatal(err)
		}
	}
	expect := func(end string, after uint64, incomplete, rewritten bool) uint64 {
		t.Helper()
		l := h.label(end, after)
		if l.Incomplete != incomplete || l.Rewritten != rewritten {
			t.Errorf("the label is %+v, want incomplete: %t, rewritten: %t", l, incomplete, rewritten)
		}
		return l.Version
	}
	apply(change.How{}, 10)
	h.backfill("m", "00:00:01", "00:00:11")
	first := expect("00:00:10", 0, false, false)

	apply(change.How{Restart: true}, 11)
	h.backfill("m", "00:00:12", "00:00:21", "00:00:31")
	expect("00:00:20", first, true, false)
	restarted := expect("00:00:30", first, false, false)

	apply(change.How{}, 12)
	h.backfill("m", "00:00:41")
	edited := expect("00:00:40", restarted, false, false)

	apply(change.How{Restart: true, FromStart: true}, 12)
	h.backfill("m", "00:00:51")
	expect("00:00:20", edited, false, true)
	again := expect("00:00:50", edited, false, false)

	if err := h.node.DeletePipeline(t.Context(), "meters", device.Audit{}); err != nil {
		t.Fatal(err)
	}
	apply(change.How{FromStart: true}, 12)
	expect("00:00:20", again, false, true)
}
