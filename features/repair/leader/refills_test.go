package leader

import (
	"fmt"
	"slices"
	"testing"

	"github.com/gemello/gemello/sql/past/recompute"
	"github.com/gemello/gemello/windows"
)

// refillsOfReader returns the refills with which the pipeline "reader" is repaired.
func (r *rig) refillsOfReader() []recompute.Refill {
	r.t.Helper()
	r.define("reader", "TumblingWindow(day, 1)")
	r.markLate("reader", "d1", 3)
	c := r.next()
	c.end(nil)

	refills, refillable := c.options.Refills["a_rows"]
	if !refillable {
		r.t.Fatalf("the refills are %v", c.options.Refills)
	}
	return refills
}

func TestOnlyAFinishedRequestIsARefill(t *testing.T) {
	inRig(t, func(t *testing.T, r *rig) {
		n := r.lead()
		dryRun := between(0, 9)
		dryRun.DryRun = true
		n.request("a", dryRun)
		r.next().end(nil)

		n.request("a", between(0, 9))
		running := r.next()
		if refills := r.refillsOfReader(); len(refills) > 0 {
			t.Errorf("the refills are %v", refills)
		}

		running.end(nil)
		want := windows.Span{After: hour(0), Until: hour(9)}
		if refills := r.refillsOfReader(); len(refills) != 1 || refills[0].Ends != want {
			t.Errorf("the refills are %v, want %v", refills, want)
		}
	})
}

func TestTheCodeOfAStoredReportDecidesAboutARefill(t *testing.T) {
	const ledger = `{"version":1,"requests":[{"id":"r","state":"done","kept":[{%s,"from":"1999-12-20T02:00:00Z","to":"1999-12-20T03:00:00Z"}]}]}`
	ends := windows.SpansOf(windows.Between(hour(2), hour(3)))

	for _, c := range []struct {
		reason        string
		kept, partial windows.Spans
	}{
		{reason: `"reason":"the history has a gap"`, kept: ends},
		{reason: `"reason":"the history of a device was deleted (device d1)"`, partial: ends},
		{reason: `"reason":"the history of a device was deleted","code":"lost-in-gap"`, kept: ends},
		{reason: `"reason":"other words","code":"lost-to-deletion"`, partial: ends},
	} {
		inRig(t, func(t *testing.T, r *rig) {
			r.store("s/a", fmt.Appendf(nil, ledger, c.reason))
			r.lead()

			got := r.refillsOfReader()
			if len(got) != 1 || !slices.Equal(got[0].Kept, c.kept) || !slices.Equal(got[0].Partial, c.partial) {
				t.Errorf("%s: the refills are %+v", c.reason, got)
			}
		})
	}
}
