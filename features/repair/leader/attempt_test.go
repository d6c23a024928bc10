package leader

import (
	"errors"
	"testing"
	"time"

	"github.com/gemello/gemello/api/pipelineapi"
	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/features/repair/schedule"
	"github.com/gemello/gemello/sql/past/recompute"
	"github.com/gemello/gemello/windows/reasons"
)

func TestAMarkIsRetriedAfterPausesUntilItSucceeds(t *testing.T) {
	inRig(t, func(t *testing.T, r *rig) {
		n := r.lead()
		r.markLate("a", "d1", 3)
		c := r.next()
		for range 8 {
			failed := time.Now()
			c.end(errors.New("broken"))
			if s := n.status("a"); s.Problem != "broken" {
				t.Fatalf("the status is %+v", s)
			}

			c = r.expectPiece(3, 3, "d1")
			if time.Since(failed) == 0 {
				t.Fatal("the piece is retried at once")
			}
		}

		c.end(nil)
		if s := n.status("a"); s.Problem != "" || s.Repairs != 1 {
			t.Errorf("the status is %+v", s)
		}
	})
}

func TestOnlyLastingErrorsMakeARequestFail(t *testing.T) {
	inRig(t, func(t *testing.T, r *rig) {
		n := r.lead()
		id := n.request("a", between(0, 2))
		for range 5 {
			r.next().end(device.ErrBusy)
			r.next().end(device.ErrUnavailable)
			n.expectState(id, pipelineapi.RepairRunning)
			r.next().end(errors.New("broken"))
		}

		if failed := n.expectState(id, pipelineapi.RepairFailed); failed.Cause != "broken" {
			t.Errorf("the request is %+v", failed)
		}
		r.expectNoPiece()
	})
}

func TestALargePieceIsSplitAndALargeWindowIsReported(t *testing.T) {
	inRig(t, func(t *testing.T, r *rig) {
		n := r.lead()
		id := n.request("a", between(0, 4))
		r.expectPiece(1, 4).end(recompute.ErrTooLarge)
		r.expectPiece(1, 1).end(recompute.ErrTooLarge)
		r.expectPiece(2, 4).end(nil)

		want := pipelineapi.KeptRows{
			Reason: reasons.Reason{Code: reasons.TooLarge}.Text(), Code: string(reasons.TooLarge),
			From: hour(1).Time(), To: hour(1).Time(), At: n.now(),
		}
		if kept := n.expectState(id, pipelineapi.RepairDone).Kept; len(kept) != 1 || kept[0] != want {
			t.Errorf("the reports are %+v, want %+v", kept, want)
		}
	})
}

func TestASlowPieceIsSplit(t *testing.T) {
	inRig(t, func(t *testing.T, r *rig) {
		r.lead().request("a", between(0, 22))
		r.expectPiece(1, 22)
		began := time.Now()

		r.expectPiece(1, 5)
		if took := time.Since(began); took != schedule.SlowPiece {
			t.Errorf("the piece was split after %v", took)
		}
	})
}

func TestManyRowsAreCommittedBeforeThePieceEnds(t *testing.T) {
	inRig(t, func(t *testing.T, r *rig) {
		r.lead().request("a", between(0, 2))
		c := r.next()
		for _, key := range []string{"d1", "d2", "d3"} {
			c.add(key, maxCommitBytes/2)
		}
		r.expectKeys("a_rows", "d1", "d2")

		c.end(nil)
		r.expectKeys("a_rows", "d1", "d2", "d3")
	})
}

func TestARequestContinuesAfterAPieceThatHasGrown(t *testing.T) {
	inRig(t, func(t *testing.T, r *rig) {
		r.lead().request("a", between(0, 40))
		c := r.expectPiece(1, 24)
		c.outcome.LastEnd = hour(30)
		c.end(nil)
		r.expectPiece(31, 40)
	})
}
