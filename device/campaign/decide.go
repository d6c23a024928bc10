package campaign

import (
	"fmt"
	"slices"
	"time"

	"github.com/gemello/gemello/internal/shellword"
)

// minBegan is the number of devices that must have begun before the failure limit is checked
// within a stage.
const minBegan = 10

// Decision is what the runner must do next. After doing it, the runner reads the campaign and its
// parts and decides again.
type Decision struct {
	// Kind is KindCampaign or KindPart, the kind of record to append. It is empty if there is
	// nothing to do until the campaign or a part changes, or until Until.
	Kind   string
	Action string
	Change Change  // the body of a KindCampaign record
	Parts  []int32 // the partitions that get a KindPart record
	// Until is the time at which the decision changes by itself. It is zero if there is none.
	Until time.Time
	// Waiting tells the operator what the campaign is waiting for, as in "waiting for 2 more
	// devices of stage 1 to succeed". It is empty for a campaign that has nothing to wait for.
	Waiting string
}

// Decide returns the next step of a campaign. The parts are in the order of their partitions.
//
// The runner keeps no state: any node can call Decide after a crash, and two runners may overlap.
// That is safe because every change of the campaign is conditional on the revision that it was
// decided on, and because a part never goes back to an older revision or beyond its quota.
//
// The order of the checks matters. The failure limit comes first, so that a bad image is not
// offered again. Parts catch up and time out their rows before their counts are used to begin a
// stage, and a stage is judged only after all its offers are made.
func Decide(c *Campaign, parts []Part, now time.Time) Decision {
	if c.Settled {
		return Decision{}
	}
	// A backup can have a part from a later moment than the campaign, and that part would ignore all
	// orders. If the campaign was merely read too early, the change fails as stale.
	for i := range parts {
		if parts[i].Revision > c.Revision {
			d := change(c, ActionOvertake)
			d.Change.Above = parts[i].Revision
			return d
		}
	}
	active := c.Status == Running || c.Status == Paused
	if active && (c.Stage == 0 || slices.ContainsFunc(parts, func(p Part) bool { return !p.Picked })) {
		return decidePicking(c, parts)
	}
	s := Summarize(c, parts)
	if active && tooManyFailed(s.Total, c.HaltAbove, minBegan) {
		return haltForFailures(c, s.Total)
	}
	d := decideByStatus(c, parts, &s, now)
	if behind := partsWhere(parts, func(p *Part) bool { return p.behind(c, now) }); behind != nil {
		return Decision{Kind: KindPart, Action: PartSync, Parts: behind, Waiting: d.Waiting}
	}
	for i := range parts {
		if due := parts[i].Due; d.Kind == "" && !due.IsZero() && (d.Until.IsZero() || due.Before(d.Until)) {
			d.Until = due
		}
	}
	return d
}

func decidePicking(c *Campaign, parts []Part) Decision {
	d := Decision{Kind: KindPart, Action: PartPick, Parts: partsWhere(parts, func(p *Part) bool { return !p.Picked })}
	if d.Parts == nil {
		d = change(c, ActionStart)
		for i := range parts {
			d.Change.Totals = append(d.Change.Totals, parts[i].Total)
		}
	}
	d.Waiting = "waiting for the devices to be picked"
	return d
}

// behind reports whether a PartSync record has work to do.
func (p *Part) behind(c *Campaign, now time.Time) bool {
	counts := p.Counts()
	return p.Revision < c.Revision || !p.Due.IsZero() && !now.Before(p.Due) ||
		p.Status == Halted && counts.Offered > 0 || p.Status == Cancelled && counts.Offered+counts.Waiting > 0
}

func decideByStatus(c *Campaign, parts []Part, s *Summary, now time.Time) Decision {
	switch {
	case c.Status.Ended() && s.Total.Open() == 0:
		return change(c, ActionSettle)
	case c.Status.Ended():
		return waiting("for %s to finish installing", devices(s.Total.Open()))
	case c.Status == Halted && c.Cause == CauseHalf:
		return waiting("for an operator to continue the campaign with next, or to cancel it")
	case c.Status != Running:
		return waiting("for an operator to resume or cancel the campaign")
	case c.Total() == 0:
		d := change(c, ActionComplete)
		d.Change.Reason = "no device matches the condition"
		return d
	}
	stage, last := s.Stages[c.Stage-1], c.NextStage() == 0
	// Devices that cannot be reached at the very end say nothing about the image.
	excused := c.Waived || last && stage.Unreached+stage.Skipped == stage.Total() && s.Total.Succeeded > 0
	if !excused && stage.Succeeded+stage.Open()+stage.Waiting < stage.Half() {
		return haltForHalf(c, s)
	}
	var unoffered int64
	for _, counts := range s.Stages[:c.Stage] {
		unoffered += counts.Waiting
	}
	switch {
	case unoffered > 0:
		d := waiting("for %s to get the offer", devices(unoffered))
		d.Kind, d.Action, d.Parts = KindPart, PartOffer, partsWhere(parts, func(p *Part) bool { return p.Offerable() > 0 })
		return d
	case last && s.Total.Open() > 0:
		return waiting("for the outcome of %s", devices(s.Total.Open()))
	case last:
		return unlessTooManyFailed(c, s.Total, ActionComplete)
	case stage.Succeeded < stage.Half():
		return waiting("for half of stage %d to succeed (%d of %d so far)", c.Stage, stage.Succeeded, stage.Half())
	case stage.Installing > 0:
		return waiting("for %s of stage %d to finish installing", devices(stage.Installing), c.Stage)
	}
	// Without an open offer, waiting cannot bring the failures below the limit.
	doomed := s.Total.Open() == 0 && tooManyFailed(s.Total, c.HaltAbove, 0)
	if begins := stage.LastOutcome.Add(c.Wait); now.Before(begins) && !doomed {
		d := waiting("for the start of stage %d at %s", c.NextStage(), begins.UTC().Format(time.RFC3339))
		if tooManyFailed(s.Total, c.HaltAbove, 0) {
			d.Waiting += ", when the campaign will halt if " + failureText(s.Total, c.HaltAbove)
		}
		d.Until = begins
		return d
	}
	return unlessTooManyFailed(c, s.Total, ActionAdvance)
}

// tooManyFailed reports whether the failures exceed limit percent of the devices that began, once
// from devices have begun. A limit of 0 does not wait for them.
func tooManyFailed(total Counts, limit float64, from int64) bool {
	return (limit == 0 || total.Began() >= from) && total.Failed > 0 && float64(total.Failed*100)/float64(total.Began()) > limit
}

func unlessTooManyFailed(c *Campaign, total Counts, action string) Decision {
	if tooManyFailed(total, c.HaltAbove, 0) {
		return haltForFailures(c, total)
	}
	return change(c, action)
}

func failureText(total Counts, limit float64) string {
	return fmt.Sprintf("%d of %s that began the update failed, which is more than %g%%", total.Failed, devices(total.Began()), limit)
}

func haltForFailures(c *Campaign, total Counts) Decision {
	return Halt(c, CauseFailures, failureText(total, c.HaltAbove))
}

func haltForHalf(c *Campaign, s *Summary) Decision {
	if tooManyFailed(s.Total, c.HaltAbove, 0) {
		return haltForFailures(c, s.Total) // the more serious reason, and it would block next
	}
	stage := s.Stages[c.Stage-1]
	return Halt(c, CauseHalf, fmt.Sprintf("half of stage %d cannot succeed: of %s, %d failed, %d unreached and %d skipped",
		c.Stage, devices(stage.Total()), stage.Failed, stage.Unreached, stage.Skipped))
}

// Halt returns the decision to halt a campaign.
func Halt(c *Campaign, cause Cause, reason string) Decision {
	d := change(c, ActionHalt)
	d.Change.Cause, d.Change.Reason = cause, reason
	return d
}

// CheckNext returns the body of an ActionNext record, or an error that wraps ErrState if the
// campaign's status or its failures do not allow the next stage.
func CheckNext(c *Campaign, parts []Part) (Change, error) {
	next := Change{Revision: c.Revision}
	if err := c.allows(ActionNext, next); err != nil {
		return Change{}, err
	}
	if total := Summarize(c, parts).Total; tooManyFailed(total, c.HaltAbove, 0) {
		return Change{}, overLimit(c, total, c.HaltAbove)
	}
	return next, nil
}

// CheckResume returns the body of an ActionResume record, which sets the failure limit unless
// haltAbove is nil. The error wraps ErrState if the campaign would halt again at once, and
// device.ErrArgument for an invalid limit.
func CheckResume(c *Campaign, parts []Part, haltAbove *float64) (Change, error) {
	resume := Change{Revision: c.Revision, HaltAbove: haltAbove}
	if err := c.allows(ActionResume, resume); err != nil {
		return Change{}, err
	}
	limit, from := c.HaltAbove, int64(minBegan)
	if haltAbove != nil {
		limit = *haltAbove
	}
	if c.Cause == CauseFailures {
		from = 0
	}
	if total := Summarize(c, parts).Total; tooManyFailed(total, limit, from) {
		return Change{}, overLimit(c, total, limit)
	}
	if c.Cause == CauseHalf && limit == c.HaltAbove {
		return Change{}, refuse("campaign %s would halt again (%s); to continue anyway, run %s", c.ID, c.Reason, shellword.Gemello("campaign", "next").Operands(c.ID))
	}
	return resume, nil
}

func overLimit(c *Campaign, total Counts, limit float64) error {
	needed := (total.Failed*100 + total.Began() - 1) / total.Began()
	return refuse("campaign %s cannot continue: %s; cancel it, or raise the limit with %s", c.ID, failureText(total, limit),
		shellword.Gemello("campaign", "resume").Operands(c.ID).With("--halt-above", fmt.Sprint(needed)))
}

func change(c *Campaign, action string) Decision {
	return Decision{Kind: KindCampaign, Action: action, Change: Change{Revision: c.Revision}}
}

func waiting(format string, args ...any) Decision {
	return Decision{Waiting: "waiting " + fmt.Sprintf(format, args...)}
}

func devices(n int64) string {
	if n == 1 {
		return "1 device"
	}
	return fmt.Sprintf("%d devices", n)
}

func partsWhere(parts []Part, holds func(*Part) bool) (partitions []int32) {
	for i := range parts {
		if holds(&parts[i]) {
			partitions = append(partitions, int32(i))
		}
	}
	return partitions
}
