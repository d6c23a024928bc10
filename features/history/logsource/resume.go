package logsource

import (
	"context"
	"slices"

	"golang.org/x/sync/errgroup"

	"github.com/gemello/gemello/features/history/manifest"
	"github.com/gemello/gemello/persistence/eventlog"
)

// parallelChecks is how many partitions Resume compares with the log at a time.
const parallelChecks = 8

// Begin returns the time before which the log may lack records of some partitions, and the time of
// their oldest record. Nil means all partitions.
func (v *View) Begin(ctx context.Context, partitions []int32) (begin manifest.Begin, oldest int64, err error) {
	oldest = v.Now
	var trimmed bool
	var complete int64
	for p, r := range v.Ranges {
		if partitions != nil && !slices.Contains(partitions, int32(p)) {
			continue
		}
		first, err := v.FirstAt(ctx, int32(p), r.Start)
		if err != nil {
			return begin, 0, err
		}
		if trimmed = trimmed || r.Start > 0; !first.Found {
			continue
		}
		if oldest = min(oldest, first.Time); r.Start > 0 {
			complete = max(complete, min(first.Time, v.Now))
		}
	}
	if trimmed {
		return manifest.Begin{Time: max(complete, oldest), Cause: manifest.LogRetention}, oldest, nil
	}
	return manifest.Begin{Time: oldest, Cause: manifest.NothingOlder}, oldest, nil
}

// Resumed says where the log continues a manifest.
type Resumed struct {
	// Position has an offset for each partition of the view. The caller may change the offsets.
	Position manifest.Position
	Begin    manifest.Begin
	// Gaps are those that the manifest does not have yet.
	Gaps []manifest.Gap
	// Lost counts the offsets that the log deleted before they were copied.
	Lost int64
}

// Resume finds the offsets that follow the files of a manifest, also if the log was set back. suspect
// says that there are other signs of a setback, which matters for a position without a trail.
func (v *View) Resume(ctx context.Context, m *manifest.Manifest, suspect bool) (Resumed, error) {
	stored, known := m.PositionIn(v.TopicID())
	if !known {
		return v.resumeInNewTopic(ctx, m)
	}
	r := Resumed{Position: stored, Begin: m.Begin}
	next := make([]int64, len(v.Ranges)) // a partition that was added starts at 0
	copy(next, stored.Next)
	r.Position.Next = next
	r.Position.Trails = make([]eventlog.Trail, len(next))
	copy(r.Position.Trails, stored.Trails)
	before := slices.Clone(next)
	if err := v.retrace(ctx, &r.Position, suspect); err != nil {
		return r, err
	}
	if !slices.Equal(before, next) {
		r.Gaps = append(r.Gaps, manifest.Gap{From: stored.Through, To: v.Now, Cause: manifest.LogSetBack})
	}
	r.Gaps = append(r.Gaps, v.restoresAfter(next[0], stored.Through)...)

	gap := manifest.Gap{From: stored.Through, To: stored.Through + 1, Cause: manifest.LogRetention}
	for p, have := range v.Ranges {
		if next[p] >= have.Start {
			continue
		}
		first, err := v.FirstAt(ctx, int32(p), have.Start)
		if err != nil {
			return r, err
		}
		if !first.Found {
			first.Time = v.Now
		}
		gap.To = max(gap.To, first.Time)
		r.Lost += v.Gaps(int32(p)).Count(next[p], have.Start)
		next[p] = have.Start
	}
	if r.Lost > 0 {
		r.Gaps = append(r.Gaps, gap)
	}
	return r, nil
}

// Restores returns the periods whose records the log has lost in restores from exact backups.
func (v *View) Restores() []manifest.Gap { return v.restoresAfter(0, 0) }

// restoresAfter returns those periods for a history that has reached an offset of partition 0, and a time. If the
// history has outlasted the hub, it has a part of the period.
func (v *View) restoresAfter(offset, through int64) (lost []manifest.Gap) {
	for _, g := range v.Gaps(0) {
		if from := max(g.BackedUp, through); offset < g.To && from < g.Restored {
			lost = append(lost, manifest.Gap{From: from, To: g.Restored, Cause: manifest.LogRestored})
		}
	}
	return lost
}

// retrace moves a position back to the first records that were not copied, if the log was set back.
func (v *View) retrace(ctx context.Context, at *manifest.Position, suspect bool) error {
	var unmarked []int
	var checks errgroup.Group
	checks.SetLimit(parallelChecks)
	for p, trail := range at.Trails {
		if suspect = suspect || at.Next[p] > v.Ranges[p].High; len(trail.Marks) == 0 || trail.Next < at.Next[p] {
			unmarked = append(unmarked, p)
		}
		checks.Go(func() error {
			left, setBack, err := v.log.Retrace(ctx, v.Topic, int32(p), trail)
			if setBack {
				at.Trails[p], at.Next[p] = left, min(at.Next[p], left.Next)
			}
			return err
		})
	}
	if err := checks.Wait(); err != nil || !suspect || len(unmarked) == 0 {
		return err
	}
	// Without a trail, only the time tells new records from copied records.
	newer, err := v.Since(ctx, at.Newest+1)
	if err != nil {
		return err
	}
	for _, p := range unmarked {
		if newer[p] < at.Next[p] {
			v.log.ReportSetback(eventlog.Setback{Topic: v.Topic.Name, Partition: int32(p), Was: at.Next[p], Next: newer[p]})
			at.Trails[p], at.Next[p] = eventlog.Trail{}, newer[p]
		}
	}
	return nil
}

func (v *View) resumeInNewTopic(ctx context.Context, m *manifest.Manifest) (Resumed, error) {
	begin, oldest, err := v.Begin(ctx, nil)
	if err != nil {
		return Resumed{}, err
	}
	r := Resumed{Position: manifest.Position{TopicID: v.TopicID(), Through: oldest, Trails: make([]eventlog.Trail, len(v.Ranges))}, Begin: m.Begin}
	for _, have := range v.Ranges {
		r.Position.Next = append(r.Position.Next, have.Start)
	}
	// All partitions of a restored log start at the same offset, until its retention deletes records.
	untrimmed := !slices.ContainsFunc(v.Ranges, func(have eventlog.Range) bool { return have.Start != v.Ranges[0].Start })
	switch {
	case len(m.Positions) == 0 && len(m.Files) == 0:
		r.Begin, r.Gaps = begin, v.Restores()
	case len(m.Positions) > 0 && (!m.Sealed || !untrimmed):
		from := m.Current().Through
		r.Gaps = []manifest.Gap{{From: from, To: max(begin.Time, from+1), Cause: manifest.LogReplaced}}
	}
	return r, nil
}
