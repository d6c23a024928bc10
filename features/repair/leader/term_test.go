package leader

import (
	"errors"
	"fmt"
	"testing"

	"github.com/gemello/gemello/actors/settings"
	"github.com/gemello/gemello/api/pipelineapi"
	"github.com/gemello/gemello/device"
)

func TestAMarkEndsWithItsRows(t *testing.T) {
	inRig(t, func(t *testing.T, r *rig) {
		n := r.lead()
		r.markLate("a", "d1", 3)
		c := r.expectPiece(3, 3, "d1")
		c.add("d1", 1)
		r.expectKeys("a_rows")

		c.end(nil)
		r.expectKeys("a_rows", "d1")
		r.expectKeys(n.topic, "d/a_rows/a", "s/a")
		if s := n.status("a"); s.Repairs != 1 || s.Added != 1 || s.Due != 0 {
			t.Errorf("the status is %+v", s)
		}
		r.expectNoPiece()
	})
}

func TestTheNextLeaderContinuesTheWork(t *testing.T) {
	inRig(t, func(t *testing.T, r *rig) {
		first := r.lead()
		id := first.request("a", between(0, 30))
		c := r.expectPiece(1, 24)
		c.add("committed", 1)
		c.end(nil)
		r.expectPiece(25, 30).add("abandoned", 1)
		first.stop()

		second := r.lead()
		r.expectPiece(25, 30).end(nil)
		if done := second.expectState(id, pipelineapi.RepairDone); done.Added != 1 {
			t.Errorf("the request is %+v", done)
		}
		r.expectKeys("a_rows", "committed")
	})
}

func TestAMarkOutlastsLeadersAsARecordAndInTheLedger(t *testing.T) {
	inRig(t, func(t *testing.T, r *rig) {
		n := r.lead()
		r.markLate("a", "d1", 3)
		r.expectPiece(3, 3, "d1")
		n.stop()

		n = r.lead()
		r.expectPiece(3, 3, "d1").end(errors.New("broken"))
		r.expectKeys(n.topic, "d/a_rows/a", "s/a")
		n.stop()

		n = r.lead()
		r.expectPiece(3, 3, "d1").end(nil)
		n.stop()

		r.lead()
		r.expectNoPiece()
	})
}

func TestAFencedLeaderWritesNothing(t *testing.T) {
	inRig(t, func(t *testing.T, r *rig) {
		first := r.lead()
		r.markLate("a", "d1", 3)
		stale := r.next()
		r.lead()
		fresh := r.next()

		stale.add("stale", 1)
		stale.end(nil)
		first.stop()
		fresh.add("fresh", 1)
		fresh.end(nil)
		r.expectKeys("a_rows", "fresh")
	})
}

func TestALedgerOfAnUnknownVersionStopsTheRepairs(t *testing.T) {
	inRig(t, func(t *testing.T, r *rig) {
		r.store("s/a", []byte(`{"version":2}`))
		r.markLate("a", "d1", 3)
		n := r.lead()
		r.expectNoPiece()

		if _, err := n.Status(t.Context(), "a"); !errors.Is(err, device.ErrUnavailable) {
			t.Errorf("the error is %v", err)
		}
	})
}

func TestADeletedPipelineWithoutStampsLeavesNothing(t *testing.T) {
	inRig(t, func(t *testing.T, r *rig) {
		n := r.lead()
		n.request("a", between(0, 2))
		c := r.next()
		c.add("d1", 1)

		r.must(r.settings.Put(t.Context(), settings.Entry{Key: settings.Pipeline + "a"}))
		c.end(nil)
		r.expectNoPiece()
		r.expectKeys("a_rows")
		r.expectKeys(n.topic)
	})
}

func TestPipelinesShareTheirPlaces(t *testing.T) {
	inRig(t, func(t *testing.T, r *rig) {
		r.lead()
		for i := range maxPieces + 1 {
			name := fmt.Sprint("p", i)
			r.define(name, "TumblingWindow(hour, 1)")
			r.markLate(name, "d1", 3)
		}

		var running *computation
		for range maxPieces {
			running = r.next()
		}
		r.expectNoPiece()

		running.end(errors.New("broken"))
		if waiting := r.next(); waiting.topic == running.topic {
			t.Errorf("the failing writer of %s has kept its place", running.topic)
		}
	})
}
