package recorder

import (
	"context"
	"fmt"
	"os"
	"slices"
	"testing"
	"time"

	"github.com/gemello/gemello/features/history/deletions"
	"github.com/gemello/gemello/features/history/reader"
	"github.com/gemello/gemello/persistence/history"
	"github.com/gemello/gemello/windows/reasons"
)

// wantLosses scans the devices and checks their losses.
func (r *rig) wantLosses(rd history.Reader, keys []string, want ...string) {
	r.t.Helper()
	f := allTime
	f.Keys = keys
	s, err := rd.Open(r.t.Context(), history.Devices, f)
	must(r.t, err)
	defer s.Close()
	_, _ = bodies(r.t.Context(), s) // the losses must have a file that fails
	losses, err := s.Losses(r.t.Context())
	must(r.t, err)
	days := func(ms int64) any {
		if ms == 0 {
			return "ever"
		}
		return int(time.UnixMilli(ms).Sub(start).Round(day) / day)
	}
	var got []string
	for _, l := range losses {
		got = append(got, l.Device+lost(days(l.Arrived.FromMillis()), days(l.Arrived.ToMillis()), l.Reason))
	}
	if !slices.Equal(got, want) {
		r.t.Fatalf("the losses are %q, want %q", got, want)
	}
}

// lost describes a loss in days since the start.
func lost(from, to any, reason reasons.Code) string {
	return fmt.Sprintf("[%v, %v] %s", from, to, reason)
}

func TestExpiryLosesOnlyTheTimesOfItsFiles(t *testing.T) {
	r := newEditRig(t)
	r.sources[0].Keep = 3 * day
	n := r.node()
	r.send(7)
	n.mustWork()
	r.mustAdopt(n, 2, "a", []string{"d1"}, 100, 50)
	r.wantLosses(n.reader, nil)

	r.pass(4 * day)
	n.mustWork()
	imports := []string{lost(-100, -100, reasons.LostToExpiry), lost(-50, -50, reasons.LostToExpiry)}
	r.wantLosses(n.reader, nil, imports...) // the log still has the messages
	r.trim(deviceLog)
	r.wantLosses(n.reader, nil, append(imports, lost(0, 0, reasons.LostToExpiry))...)
}

func TestALateBeginAGapAFileAndADeletionAreLosses(t *testing.T) {
	r := newEditRig(t)
	r.send(7)
	r.trim(deviceLog)
	r.pass(day)
	n := r.node(r.withDeletions)
	n.mustWork()
	late := lost("ever", 1, reasons.LostFromLog)
	r.wantLosses(n.reader, nil, late)

	r.send(7)
	r.trim(deviceLog)
	r.pass(day)
	r.send(7)
	gap := lost(1, 2, reasons.LostInGap)
	r.wantLosses(n.reader, nil, gap, late)
	n.mustWork()
	r.trim(deviceLog)
	r.wantLosses(n.reader, nil, gap, late)

	r.delete("d1")
	hiding := reader.Hiding{Reader: n.reader, Deleted: func(context.Context) (deletions.Set, error) { return *r.set.Load(), nil }}
	r.wantLosses(hiding, nil, gap, late, "d1"+lost("ever", 2, reasons.LostToDeletion))
	r.wantLosses(hiding, []string{"d2"}, gap, late)

	must(t, os.Remove(r.glob("devices/*/*.parquet")[0]))
	r.wantLosses(n.reader, nil, lost(2, 2, reasons.LostFile), gap, late)
}

func TestAPartitionThatWasEmptiedBeforeTheHistoryBeganIsALoss(t *testing.T) {
	r := newEditRig(t)
	r.send(7)
	r.pass(2 * day)
	r.send(7)
	ends, err := r.log.Stable(t.Context(), deviceLog)
	must(t, err)
	must(t, r.log.DeleteRecords(t.Context(), deviceLog, 0, ends[0]))
	n := r.node()
	n.mustWork()
	r.wantLosses(n.reader, nil, lost("ever", 2, reasons.LostFromLog))
}

func TestAnImportIsAnnouncedAfterItsCommitAlsoAcrossACrash(t *testing.T) {
	r := newEditRig(t)
	var n *node
	var got []string
	var failure error
	announcing := func(o *Options) {
		o.Announce = func(ctx context.Context, _ string, _ int64, spans []DeviceSpan) error {
			s := n.open(history.Devices, allTime)
			defer s.Close()
			visible, err := bodies(ctx, s)
			must(t, err)
			for _, span := range spans {
				got = append(got, fmt.Sprintf("%s@%d sees %d", span.Device, start.Sub(time.UnixMilli(span.FromMillis()))/day, len(visible)))
			}
			return failure
		}
	}
	want := func(spans ...string) {
		t.Helper()
		n.mustWork()
		if !slices.Equal(got, spans) {
			t.Fatalf("the announcements are %q, want %q", got, spans)
		}
		got = nil
	}
	n = r.node(announcing)
	want()
	r.mustAdopt(n, 2, "a", []string{"d1"}, 3, 9)
	want("d1@9 sees 2", "d1@3 sees 2")
	r.mustAdopt(n, 0, "a", []string{"d1"}, 3)
	want("d1@3 sees 2")

	failure = errKilled
	_, err := r.adopt(n, "b", []string{"d2"}, 5, 8)
	wantError(t, err, "keeps trying")
	n.Close()
	n, got, failure = r.node(announcing), nil, nil
	want("d2@8 sees 4", "d2@5 sees 4")
	want()
}
