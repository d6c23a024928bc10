package campaign

import "github.com/gemello/gemello/device"

// LimitTo limits a new campaign to the devices that match the condition of a device group.
func (c *Campaign) LimitTo(group string) {
	c.Group, c.Condition = group, device.MarkCondition(c.Condition)
}

// Where returns the campaign's condition as its author wrote it.
func (c *Campaign) Where() string { return device.UnmarkCondition(c.Condition, c.Group) }

// Tally counts the rows of a campaign whose devices are still in the campaign's group.
type Tally struct {
	// Stages counts the rows of each stage, and Rest counts the rows that are in no stage.
	Stages   []Counts
	Rest     Counts
	Failures []Failure
	// Left is the number of rows that were not counted.
	Left int64
}

// Count adds a row that has its Stage set.
func (t *Tally) Count(r *Row) {
	counts := &t.Rest
	if r.Stage > 0 {
		counts = t.stage(r.Stage - 1)
	}
	*counts.counter(r.Status)++
	if r.Status == RowFailed {
		t.Failures = addFailure(t.Failures, Failure{reasonOf(r.Detail), 1}, MaxReasons)
	}
}

// Add adds the tally of other rows.
func (t *Tally) Add(o Tally) {
	for i, counts := range o.Stages {
		sum := t.stage(i)
		*sum = sum.Plus(counts)
	}
	t.Rest, t.Left = t.Rest.Plus(o.Rest), t.Left+o.Left
	for _, f := range o.Failures {
		t.Failures = addFailure(t.Failures, f, MaxReasons)
	}
}

func (t *Tally) stage(index int) *Counts {
	for len(t.Stages) <= index {
		t.Stages = append(t.Stages, Counts{})
	}
	return &t.Stages[index]
}

// Summary returns the tally in the form of [Summarize].
func (t *Tally) Summary(c *Campaign) Summary {
	// With the campaign's revision and no totals to divide, Summarize takes the part as it is.
	whole := Part{Revision: c.Revision, Stages: t.Stages, Rest: t.Rest, Failures: t.Failures}
	return Summarize(&Campaign{Stages: c.Stages}, []Part{whole})
}
