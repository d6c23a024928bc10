package leader

import (
	"errors"
	"sync"
	"testing"

	"github.com/gemello/gemello/api/pipelineapi"
	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/sql/past/recompute"
)

func TestADryRunCountsRowsButWritesNone(t *testing.T) {
	inRig(t, func(t *testing.T, r *rig) {
		n := r.lead()
		wanted := between(0, 2)
		wanted.DryRun = true
		id := n.request("a", wanted)
		c := r.next()
		c.add("d1", 1)
		c.end(nil)

		if done := n.expectState(id, pipelineapi.RepairDone); done.Added != 1 {
			t.Errorf("the request is %+v", done)
		}
		r.expectKeys("a_rows")
	})
}

func TestACanceledRequestWritesNoFurtherRows(t *testing.T) {
	inRig(t, func(t *testing.T, r *rig) {
		n := r.lead()
		id := n.request("a", between(0, 2))
		c := r.next()
		c.add("d1", 1)

		r.must(n.Cancel(t.Context(), "a", id, device.Audit{}))
		c.end(nil)
		r.expectNoPiece()
		n.expectState(id, pipelineapi.RepairCanceled)
		r.expectKeys("a_rows")
	})
}

func TestBadRequestsAreRefused(t *testing.T) {
	inRig(t, func(t *testing.T, r *rig) {
		r.define("sessions", "SessionWindow(minute, 5, 60)")
		r.define("compacted", "TumblingWindow(hour, 1)")
		n := r.lead()

		for _, c := range []struct {
			pipeline string
			request  pipelineapi.RepairRequest
			want     error
		}{
			{pipeline: "a", request: between(2, 2), want: device.ErrArgument},
			{pipeline: "missing", request: between(0, 2), want: device.ErrNoObject},
			{pipeline: "sessions", request: between(0, 2), want: device.ErrArgument},
			{pipeline: "compacted", request: between(0, 2), want: device.ErrArgument},
		} {
			if _, err := n.Request(t.Context(), c.pipeline, c.request, device.Audit{}); !errors.Is(err, c.want) {
				t.Errorf("%s: the error is %v, want %v", c.pipeline, err, c.want)
			}
		}
		r.expectNoPiece()
	})
}

func TestConcurrentRequestsAreStoredOrRefused(t *testing.T) {
	inRig(t, func(t *testing.T, r *rig) {
		n := r.lead()
		accepted := make(chan string, 10)
		var callers sync.WaitGroup
		for range cap(accepted) {
			callers.Go(func() {
				repair, err := n.Request(t.Context(), "a", between(0, 2), device.Audit{})
				if err == nil {
					accepted <- repair.ID
				} else if !errors.Is(err, device.ErrArgument) {
					t.Error(err)
				}
			})
		}
		callers.Wait()
		close(accepted)
		n.stop()
		if len(accepted) != 4 {
			t.Fatalf("%d requests are running", len(accepted))
		}

		n = r.lead()
		for range len(accepted) {
			r.next().end(nil)
		}
		for id := range accepted {
			n.expectState(id, pipelineapi.RepairDone)
		}
		r.expectNoPiece()
	})
}

func TestKeptRowsAreRemarkedDownAChain(t *testing.T) {
	inRig(t, func(t *testing.T, r *rig) {
		r.defineOver("reader", "a_rows", "TumblingWindow(day, 1)", 0)
		r.define("unrelated", "TumblingWindow(hour, 1)")
		n := r.lead()
		r.markLate("a", "d1", 3)
		r.next().end(recompute.ErrTooLarge)
		r.expectDoubts("a_rows", "d1 3-3 outdated input-changed too-large")

		list := make([]pipelineapi.Pipeline, 3)
		for i, name := range []string{"a", "reader", "unrelated"} {
			list[i].Name = name
		}
		n.Describe(t.Context(), list)

		for i, want := range []int{1, 1, 0} {
			if len(list[i].Remarks) != want || len(list[i].Doubts) != want {
				t.Errorf("%s has the remarks %q and the doubts %+v", list[i].Name, list[i].Remarks, list[i].Doubts)
			}
		}
		if len(list[0].Problems) != 1 || list[1].Problems != nil {
			t.Errorf("the writer has the problems %+v, and its reader %+v; want the cause once", list[0].Problems, list[1].Problems)
		}
	})
}
