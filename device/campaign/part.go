package campaign

import (
	"cmp"
	"slices"
	"strings"
	"time"
)

// Bounds on the failure reasons that a part counts.
const (
	MaxReasons     = 16
	maxReasonBytes = 120
	// OtherReasons stands for all reasons beyond the first MaxReasons.
	OtherReasons = "other reasons"
)

// Failure is the number of devices that failed for one reason.
type Failure struct {
	Reason string `json:"reason"`
	Count  int64  `json:"count"`
}

// Part is what one partition knows of a campaign. It is stored as JSON. The zero value is a
// partition that has not heard of the campaign.
type Part struct {
	// Revision, Status and Stage are those of the newest campaign that an order has carried.
	Revision int64  `json:"revision"`
	Status   Status `json:"status"`
	Stage    int    `json:"stage,omitempty"`

	Picked bool  `json:"picked,omitempty"` // all devices have been looked at
	Total  int64 `json:"total"`            // rows
	// Cursor is the last device that was looked at while picking. Afterwards, no row up to and
	// including the cursor is waiting.
	Cursor string `json:"cursor,omitempty"`
	// Quotas has, for each stage, how many rows have had the offer by its end.
	Quotas []int64 `json:"quotas,omitempty"`
	// Stages counts the rows of each stage, and Rest counts the rows that are in no stage.
	Stages   []Counts  `json:"stages,omitempty"`
	Rest     Counts    `json:"rest,omitzero"`
	Failures []Failure `json:"failures,omitempty"`
	// Due is zero without open rows. Otherwise, no row times out before Due.
	Due time.Time `json:"due,omitzero"`
}

// Adopt takes over the state of a campaign with a higher revision. When the campaign has started,
// the rows are divided among the stages.
func (p *Part) Adopt(c *Campaign, partition int32) {
	if c.Revision > p.Revision {
		p.Revision, p.Status, p.Stage = c.Revision, c.Status, c.Stage
	}
	if p.Status == Cancelled && !p.Picked {
		p.Picked, p.Cursor = true, ""
	}
	if p.Quotas == nil && p.Picked && p.Rest.Waiting == p.Total && int(partition) < len(c.Totals) {
		var before int64
		for _, size := range c.Sizes() {
			quota := min(Apportion(size, c.Totals)[partition], p.Total)
			p.Quotas, p.Stages = append(p.Quotas, quota), append(p.Stages, Counts{Waiting: quota - before})
			before = quota
		}
		p.Rest.Waiting -= before
	}
}

// StageOf returns the stage of the row at a place, counted from 1, or 0 if the row is in no stage.
func (p *Part) StageOf(place int64) int {
	return 1 + slices.IndexFunc(p.Quotas, func(quota int64) bool { return place < quota })
}

// Counts returns the counts of all rows.
func (p *Part) Counts() Counts {
	all := p.Rest
	for i := range p.Stages {
		all = all.Plus(p.Stages[i])
	}
	return all
}

// Offerable returns the number of waiting rows in the stages that have begun.
func (p *Part) Offerable() (rows int64) {
	for i := range min(p.Stage, len(p.Stages)) {
		rows += p.Stages[i].Waiting
	}
	return rows
}

// Move counts a row that had the status before under its current status.
func (p *Part) Move(c *Campaign, r *Row, before RowStatus) {
	counts := &p.Rest
	if stage := p.StageOf(r.Place); stage > 0 {
		counts = &p.Stages[stage-1]
	}
	*counts.counter(before)--
	*counts.counter(r.Status)++
	if r.Ended.After(counts.LastOutcome) {
		counts.LastOutcome = r.Ended
	}
	if r.Status == RowFailed {
		p.Failures = addFailure(p.Failures, Failure{reasonOf(r.Detail), 1}, MaxReasons)
	}
	if due := r.Deadline(c); due.IsZero() {
		if p.Counts().Open() == 0 {
			p.Due = time.Time{}
		}
	} else if p.Due.IsZero() || due.Before(p.Due) {
		p.Due = due
	}
}

// reasonOf shortens a detail to one line. The detail may be the end of an installer's log, so the
// first line that mentions an error is preferred to the last line.
func reasonOf(detail string) string {
	reason := "the device gave no reason"
	for line := range strings.Lines(detail) {
		if line = strings.TrimSpace(line); line != "" {
			reason = line
		}
		if strings.Contains(strings.ToLower(line), "error") {
			break
		}
	}
	return cut(reason, maxReasonBytes)
}

// cut returns at most n bytes from the start of s, without a partial character.
func cut(s string, n int) string { return strings.ToValidUTF8(s[:min(len(s), n)], "") }

func addFailure(list []Failure, f Failure, limit int) []Failure {
	if i := slices.IndexFunc(list, func(o Failure) bool { return o.Reason == f.Reason }); i >= 0 {
		list[i].Count += f.Count
		return list
	}
	if len(list) >= limit && f.Reason != OtherReasons {
		return addFailure(list, Failure{OtherReasons, f.Count}, limit)
	}
	return append(list, f)
}

// Summary is the sum of a campaign's parts.
type Summary struct {
	Stages   []Counts  // one for each stage, with only the devices that the stage adds
	Total    Counts    // also includes the devices that are in no stage
	Failures []Failure // the most frequent first; at most MaxReasons, and OtherReasons
}

// Summarize adds up the parts of a campaign, which are in the order of their partitions.
func Summarize(c *Campaign, parts []Part) Summary {
	s := Summary{Stages: make([]Counts, len(c.Stages))}
	var failures []Failure
	for i, p := range parts {
		p.Adopt(c, int32(i)) // on a copy, so that a part that lags has its stages too
		s.Total = s.Total.Plus(p.Counts())
		for stage := range min(len(p.Stages), len(s.Stages)) {
			s.Stages[stage] = s.Stages[stage].Plus(p.Stages[stage])
		}
		for _, f := range p.Failures {
			failures = addFailure(failures, f, len(failures)+1)
		}
	}
	slices.SortFunc(failures, func(a, b Failure) int {
		return cmp.Or(cmp.Compare(b.Count, a.Count), cmp.Compare(a.Reason, b.Reason))
	})
	for _, f := range failures {
		s.Failures = addFailure(s.Failures, f, MaxReasons)
	}
	return s
}
