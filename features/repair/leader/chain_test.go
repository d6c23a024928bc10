package leader

import (
	"slices"
	"testing"
	"time"

	"github.com/gemello/gemello/actors/partition/marks"
	"github.com/gemello/gemello/actors/settings"
	"github.com/gemello/gemello/api/pipelineapi"
	"github.com/gemello/gemello/features/repair/schedule"
	"github.com/gemello/gemello/windows"
	"github.com/gemello/gemello/windows/doubts"
	"github.com/gemello/gemello/windows/reasons"
)

func remedy() pipelineapi.RepairRequest { return pipelineapi.RepairRequest{Doubtful: true} }

func acceptance() pipelineapi.RepairRequest {
	return pipelineapi.RepairRequest{Doubtful: true, Accept: true}
}

// noteRestore says that a restore has taken the rows of the pipeline "a" up to an hour.
func (r *rig) noteRestore(last int) {
	r.t.Helper()
	r.stamp("a", func(s *settings.Stamps) {
		s.AddNote(settings.Note{Topic: "a_rows", Ends: windows.UpTo(hour(last)), Cause: reasons.Restored})
	})
}

func TestARemedyComputesTheSetAndThenTheChain(t *testing.T) {
	for _, repair := range []windows.Tick{0, windows.Day} {
		inRig(t, func(t *testing.T, r *rig) {
			r.defineOver("daily", "a_rows", "TumblingWindow(day, 1)", repair)
			n := r.lead()
			r.mark("a", "d1", 3, reasons.BeyondRepair)
			r.expectNoPiece()
			r.expectDoubts("a_rows", "d1 3-3 outdated beyond-repair")
			r.expectDoubts("daily_rows", "d1 24-24 outdated beyond-repair")

			id := n.request("a", remedy())
			c := r.expectPiece(3, 3, "d1")
			c.found.Written = doubts.Set{{Device: "d1", Ends: windows.Instant(hour(3))}}
			c.end(nil)
			r.expectDoubts("a_rows")

			// The reader's rows stay in doubt until they are computed, also with another leader.
			r.expectPiece(24, 24, "d1")
			n.stop()
			want := "d1 24-24 outdated source-corrected"
			if repair > 0 {
				want = "d1 24-24 pending input-changed"
			}
			r.expectDoubts("daily_rows", want)

			n = r.lead()
			c = r.expectPiece(24, 24, "d1")
			if c.topic != "daily_rows" || !c.piece.Careful {
				t.Errorf("the piece of %s is %+v", c.topic, c.piece)
			}
			c.end(nil)
			r.expectNoPiece()
			r.expectDoubts("daily_rows")
			if done := n.expectState(id, pipelineapi.RepairDone); !slices.Equal(done.Chain, []string{"daily"}) {
				t.Errorf("the request is %+v", done)
			}
		})
	}
}

func TestADryRunOfTheRemedyEndsNoDoubt(t *testing.T) {
	inRig(t, func(t *testing.T, r *rig) {
		n := r.lead()
		r.noteRestore(3)
		id := n.request("a", pipelineapi.RepairRequest{Doubtful: true, DryRun: true})
		r.expectPiece(1, 3).end(nil)

		n.expectState(id, pipelineapi.RepairDone)
		r.expectDoubts("a_rows", "1-3 incomplete restored")
	})
}

func TestAcceptedRowsStayUntilALateReadingAndARemedy(t *testing.T) {
	inRig(t, func(t *testing.T, r *rig) {
		r.defineOver("daily", "a_rows", "TumblingWindow(day, 1)", 0)
		n := r.lead()
		r.noteRestore(3)
		id := n.request("a", acceptance())
		r.expectNoPiece()
		if done := n.expectState(id, pipelineapi.RepairDone); done.Accepted != 1 {
			t.Errorf("the request is %+v", done)
		}
		n.stop()

		n = r.lead()
		r.expectNoPiece()
		r.expectDoubts("a_rows")
		r.expectDoubts("daily_rows")

		r.markLate("a", "d1", 2)
		r.expectNoPiece()
		r.expectDoubts("a_rows", "d1 2-2 outdated input-changed")

		n.request("a", remedy())
		r.expectPiece(2, 2, "d1").end(nil)
		r.expectDoubts("a_rows")
	})
}

func TestANoteCountsWithoutALeaderAndIsTakenOnce(t *testing.T) {
	inRig(t, func(t *testing.T, r *rig) {
		r.noteRestore(3)
		r.expectDoubts("a_rows", "1-3 incomplete restored")

		n := r.lead()
		n.request("a", between(0, 2))
		r.expectPiece(1, 2).end(nil)
		n.stop()

		r.lead()
		r.expectNoPiece()
		r.expectDoubts("a_rows", "3-3 incomplete restored")
	})
}

func TestTheDoubtsOfADeletedPipelineStayUntilTheyAreAccepted(t *testing.T) {
	inRig(t, func(t *testing.T, r *rig) {
		n := r.lead()
		r.noteRestore(1)
		r.markLate("a", "d1", 3)
		r.next()

		r.must(r.settings.Put(t.Context(), settings.Entry{Key: settings.Pipeline + "a"}))
		r.expectNoPiece()
		n.stop()
		n = r.lead()
		r.expectDoubts("a_rows", "1-1 incomplete restored no-pipeline", "d1 3-3 outdated input-changed no-pipeline")

		id := n.request("a", acceptance())
		r.expectNoPiece()
		n.expectState(id, pipelineapi.RepairDone)
		r.expectDoubts("a_rows")
	})
}

func TestTheReportsAndHolesOfAnEarlierReleaseEnterTheSetOnce(t *testing.T) {
	inRig(t, func(t *testing.T, r *rig) {
		former := &schedule.Ledger{Repairs: 1}
		former.Result.Kept = []schedule.Report{{Reason: reasons.Reason{Code: reasons.LostToDeletion, Device: "d1"}, Ends: windows.Instant(hour(5)), Rows: 1}}
		value, err := former.Encode()
		r.must(err)
		r.store("s/a", value)

		r.defineOver("daily", "a_rows", "TumblingWindow(day, 1)", 0)
		r.stamp("a", func(*settings.Stamps) {})
		r.stamp("daily", func(s *settings.Stamps) {
			s.Holes = []settings.Hole{{Topic: "a_rows", Span: windows.Between(hour(1), hour(2)), Restored: time.Now().Add(-time.Hour)}}
		})

		n := r.lead()
		r.expectNoPiece()
		r.expectDoubts("a_rows", "1-2 incomplete restored", "d1 5-5 outdated kept-earlier lost-to-deletion")

		n.request("a", between(0, 5))
		r.expectPiece(1, 5).end(nil)
		n.stop()

		r.lead()
		r.expectNoPiece()
		r.expectDoubts("a_rows")
	})
}

func TestAReadersRowsStayPendingUntilItHasFollowedARepairedRow(t *testing.T) {
	for _, repair := range []windows.Tick{400 * windows.Day, windows.Minute} { // the row is older than the second
		inRig(t, func(t *testing.T, r *rig) {
			r.defineOver("daily", "a_rows", "TumblingWindow(day, 1)", repair)
			r.lead()
			r.markLate("a", "d1", 3)

			c := r.expectPiece(3, 3, "d1")
			c.found.Written = doubts.Set{{Device: "d1", Ends: windows.Instant(hour(3))}}
			c.end(nil)
			r.expectDoubts("a_rows")
			r.expectDoubts("daily_rows", "d1 24-24 pending input-changed")

			r.expectPiece(24, 24, "d1").end(nil)
			r.expectDoubts("daily_rows")
		})
	}
}

func TestAChangeIsPendingDownTheChainWithoutALeader(t *testing.T) {
	inRig(t, func(t *testing.T, r *rig) {
		r.unmarked = []marks.Dated{{Marks: []marks.Mark{{Pipeline: "a", Device: "d1", Events: windows.Instant(hour(3) - windows.Minute)}}}}
		r.defineOver("daily", "a_rows", "TumblingWindow(day, 1)", windows.Day)
		r.expectDoubts("a_rows", "d1 3-3 pending input-changed")
		r.expectDoubts("daily_rows", "d1 24-24 pending input-changed")

		// The change writes its marks, and ends.
		r.markLate("a", "d1", 3)
		r.unmarked = nil
		r.expectDoubts("a_rows", "d1 3-3 pending input-changed")
		r.expectDoubts("daily_rows", "d1 24-24 pending input-changed")

		r.lead()
		r.expectPiece(3, 3, "d1").end(nil)
		r.expectDoubts("a_rows")
		r.expectDoubts("daily_rows")
	})
}
