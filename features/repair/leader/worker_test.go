package leader

import (
	"testing"

	"github.com/gemello/gemello/api/pipelineapi"
)

func TestARepairWaitsForTheLiveRow(t *testing.T) {
	inRig(t, func(t *testing.T, r *rig) {
		n := r.lead()
		r.markLate("a", "d1", 201)
		r.expectNoPiece()
		if s := n.status("a"); s.Open != 1 || s.Problem == "" {
			t.Errorf("the status is %+v", s)
		}

		r.pipelines.closeAwaited()
		r.expectPiece(201, 201, "d1")
	})
}

func TestAMarkDuringAPieceGetsALaterPiece(t *testing.T) {
	inRig(t, func(t *testing.T, r *rig) {
		r.lead()
		r.markLate("a", "d1", 3)
		c := r.next()
		r.markLate("a", "d1", 3)
		r.expectNoPiece()

		c.end(nil)
		r.expectPiece(3, 3, "d1")
	})
}

func TestAnEditDiscardsTheRunningPiece(t *testing.T) {
	inRig(t, func(t *testing.T, r *rig) {
		r.lead()
		r.markLate("a", "d1", 3)
		c := r.next()
		c.add("hourly", 1)

		r.define("a", "TumblingWindow(day, 1)")
		c.end(nil)
		r.expectPiece(24, 24, "d1").end(nil)
		r.expectKeys("a_rows")
	})
}

func TestAnUnrepairablePipelineReportsItsWork(t *testing.T) {
	inRig(t, func(t *testing.T, r *rig) {
		n := r.lead()
		id := n.request("a", between(0, 2))
		r.next()

		r.define("a", "SessionWindow(minute, 5, 60)")
		r.markLate("a", "d1", 3)
		r.expectNoPiece()
		n.expectState(id, pipelineapi.RepairFailed)

		// A session can end anywhere within its greatest length.
		r.expectDoubts("a_rows", "3-5 outdated input-changed unrepairable")
	})
}
