package campaign

import (
	"errors"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/gemello/gemello/device"
)

var testNow = time.Date(2026, 1, 1, 12, 0, 0, 0, time.UTC)

// running returns a campaign in a stage, with one part that has the given counts.
func running(stage int, limit float64, counts ...Counts) (*Campaign, []Part) {
	c := &Campaign{ID: "c", Revision: 3, Status: Running, Stage: stage, HaltAbove: limit, Wait: time.Hour}
	p := Part{Revision: 3, Status: Running, Stage: stage, Picked: true, Stages: counts}
	for _, n := range counts {
		p.Total += n.Total()
		p.Quotas, c.Stages = append(p.Quotas, p.Total), append(c.Stages, Stage{Count: p.Total})
	}
	c.Totals = []int64{p.Total}
	return c, []Part{p}
}

func TestDecide(t *testing.T) {
	later := Counts{Waiting: 50}
	recent := testNow.Add(-time.Minute)
	for _, c := range []struct {
		name   string
		stage  int
		limit  float64
		counts []Counts
		want   string // the start of the action, cause and texts
	}{
		{"offers first", 1, 5, []Counts{{Waiting: 1, Succeeded: 4}, later}, "offer waiting for 1 device to get the offer"},
		{"offers of a stage left by next", 2, 5, []Counts{{Waiting: 1}, {Succeeded: 4}, later}, "offer"},
		{"half rounds up", 1, 5, []Counts{{Offered: 3, Succeeded: 2}, later}, "waiting for half of stage 1 to succeed (2 of 3 so far)"},
		{"half is enough", 1, 5, []Counts{{Offered: 2, Succeeded: 2}, later}, "advance"},
		{"half leaves out unreached and skipped", 1, 5, []Counts{{Unreached: 3, Skipped: 3, Succeeded: 1}, later}, "advance"},
		{"installing blocks", 1, 5, []Counts{{Installing: 1, Succeeded: 4}, later}, "waiting for 1 device of stage 1 to finish"},
		{"the wait", 1, 5, []Counts{{Succeeded: 5, LastOutcome: recent}, later}, "waiting for the start of stage 2 at 2026-01-01T12:59:00Z"},
		{"the wait is over", 1, 5, []Counts{{Succeeded: 5, LastOutcome: testNow.Add(-time.Hour)}, later}, "advance"},
		{"nine have begun", 1, 5, []Counts{{Offered: 11, Installing: 5, Failed: 4}, later}, "waiting for half"},
		{"ten have begun", 1, 5, []Counts{{Waiting: 10, Installing: 9, Failed: 1}, later}, "halt failures 1 of 10 devices that began the update failed, which is more than 5%"},
		{"exactly the limit", 1, 5, []Counts{{Succeeded: 19, Failed: 1}, later}, "advance"},
		{"exactly a fractional limit", 1, 0.7, []Counts{{Succeeded: 993, Failed: 7}, later}, "advance"},
		{"limit 0", 1, 0, []Counts{{Offered: 4, Failed: 1}, later}, "halt failures"},
		{"limit before a stage", 1, 5, []Counts{{Succeeded: 4, Failed: 1}, later}, "halt failures"},
		{"no wait for a certain halt", 1, 5, []Counts{{Succeeded: 4, Failed: 1, LastOutcome: recent}, later}, "halt failures"},
		{"an open offer can still help", 1, 20, []Counts{{Offered: 1, Succeeded: 3, Failed: 1, LastOutcome: recent}, later}, "waiting for the start of stage 2"},
		{"limit before the end", 1, 5, []Counts{{Succeeded: 4, Failed: 1}}, "halt failures"},
		{"half is out of reach", 1, 100, []Counts{{Offered: 2, Failed: 3}, later}, "halt half"},
		{"failures are the more serious cause", 1, 5, []Counts{{Offered: 2, Failed: 3}, later}, "halt failures"},
		{"nobody was reached", 1, 5, []Counts{{Unreached: 5}, later}, "halt half"},
		{"nobody was reached in the only stage", 1, 5, []Counts{{Skipped: 5}}, "halt half"},
		{"nobody was reached in the last stage", 2, 5, []Counts{{Succeeded: 5}, {Unreached: 2}}, "complete"},
		{"an earlier offer is open", 2, 5, []Counts{{Succeeded: 4, Offered: 1}, {Succeeded: 2}}, "waiting for the outcome of 1 device"},
		{"the end needs no wait", 1, 5, []Counts{{Succeeded: 5, LastOutcome: recent}, {}}, "complete"},
		{"no devices", 1, 5, []Counts{{}}, "complete no device matches"},
	} {
		campaign, parts := running(c.stage, c.limit, c.counts...)
		d := Decide(campaign, parts, testNow)
		if got := strings.Join(strings.Fields(fmt.Sprintln(d.Action, d.Change.Cause, d.Change.Reason, d.Waiting)), " "); !strings.HasPrefix(got, c.want) {
			t.Errorf("%s: %q, want %q", c.name, got, c.want)
		}
	}
}

func TestDecideWakesForTheEarliestDeadline(t *testing.T) {
	c, parts := running(1, 5, Counts{Succeeded: 4, Offered: 1, LastOutcome: testNow}, Counts{Waiting: 5})
	for due, want := range map[time.Duration]time.Duration{time.Minute: time.Minute, 2 * time.Hour: time.Hour} {
		parts[0].Due = testNow.Add(due)
		if d := Decide(c, parts, testNow); d.Kind != "" || !d.Until.Equal(testNow.Add(want)) {
			t.Errorf("with an offer that is due in %s: %+v", due, d)
		}
	}
	parts[0].Due = testNow
	if d := Decide(c, parts, testNow); d.Action != PartSync {
		t.Errorf("with an offer that is due: %+v", d)
	}
}

func TestAStageWithoutNewDevicesIsPassedOver(t *testing.T) {
	c, _ := running(1, 5, Counts{Succeeded: 5}, Counts{}, Counts{Waiting: 25})
	if err := c.Step(ActionAdvance, Change{}, testNow); err != nil || c.Stage != 3 || c.Revision != 4 {
		t.Errorf("%+v, %v", c, err)
	}
}

func TestOperatorActions(t *testing.T) {
	good, bad, unreached := Counts{Succeeded: 5}, Counts{Succeeded: 4, Failed: 1}, Counts{Unreached: 5}
	for _, c := range []struct {
		status  Status
		cause   Cause
		counts  Counts
		action  string
		limit   *float64
		refusal string
	}{
		{Running, "", Counts{Offered: 5}, ActionNext, nil, ""},
		{Running, "", bad, ActionNext, nil, "resume c --halt-above 20"},
		{Running, "", bad, ActionResume, new(20.0), ""},
		{Paused, "", good, ActionNext, nil, "resume it first"},
		{Paused, "", bad, ActionResume, nil, ""},
		{Halted, CauseFailures, bad, ActionResume, nil, "--halt-above 20"},
		{Halted, CauseFailures, bad, ActionResume, new(19.9), "more than 19.9%"},
		{Halted, CauseFailures, bad, ActionResume, new(20.0), ""},
		{Halted, CauseFailures, bad, ActionNext, nil, "is halted"},
		{Halted, CauseHalf, unreached, ActionResume, nil, "gemello campaign next c"},
		{Halted, CauseHalf, unreached, ActionNext, nil, ""},
		{Halted, CauseImage, good, ActionResume, nil, ""},
		{Cancelled, "", good, ActionResume, nil, "already cancelled"},
		{Completed, "", good, ActionNext, nil, "already completed"},
	} {
		campaign, parts := running(1, 5, c.counts, Counts{Waiting: 5})
		campaign.Status, campaign.Cause = c.status, c.cause
		change, err := CheckNext(campaign, parts)
		if c.action == ActionResume {
			change, err = CheckResume(campaign, parts, c.limit)
		}
		if err == nil {
			err = campaign.Step(c.action, change, testNow)
		}
		if c.refusal == "" && (err != nil || campaign.Status != Running || campaign.Cause != "") ||
			c.refusal != "" && (!errors.Is(err, ErrState) || !strings.Contains(err.Error(), c.refusal)) {
			t.Errorf("%s when %s %s: %v, want %q", c.action, c.status, c.cause, err, c.refusal)
		}
	}
	c, parts := running(1, 5, good)
	if _, err := CheckResume(c, parts, new(101.0)); !errors.Is(err, device.ErrArgument) {
		t.Errorf("a limit above 100: %v", err)
	}
	if _, err := CheckNext(c, parts); !errors.Is(err, ErrState) {
		t.Errorf("next in the last stage: %v", err)
	}
}

func TestNextEndsACampaignThatHaltedInItsLastStage(t *testing.T) {
	c, parts := running(1, 5, Counts{Unreached: 5})
	for _, want := range []string{ActionHalt, ActionNext, ActionComplete} {
		parts[0].Adopt(c, 0)
		d := Decide(c, parts, testNow)
		if d.Kind == "" {
			d.Action = ActionNext
		}
		if err := c.Step(d.Action, d.Change, testNow); err != nil || d.Action != want {
			t.Fatalf("%s (%v), want %s", d.Action, err, want)
		}
	}
}

func TestFailureReasonsAreBounded(t *testing.T) {
	c, parts := running(1, 100, Counts{Installing: 100})
	for i := range 100 {
		detail := fmt.Sprintf("reason %d %s", i, strings.Repeat("é", 200))
		if i%2 == 0 {
			detail = fmt.Sprintf("step %d\nERROR: bad signature\nfailed\n", i)
		}
		parts[0].Move(c, &Row{Status: RowFailed, Detail: detail}, RowInstalling)
	}
	failures := Summarize(c, parts).Failures
	if len(failures) != MaxReasons || failures[0] != (Failure{"ERROR: bad signature", 50}) || failures[1] != (Failure{OtherReasons, 36}) || len(failures[2].Reason) > maxReasonBytes {
		t.Errorf("%+v", failures)
	}
}
