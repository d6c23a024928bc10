package logsource

import (
	"context"
	"slices"

	"github.com/gemello/gemello/features/history/manifest"
	"github.com/gemello/gemello/persistence/eventlog"
)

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

// Resume finds the offsets that follow the files of a manifest. With suspect, it also checks whether
// the log was set back to an earlier state of the same topic, as by a snapshot of the disk.
func (v *View) Resume(ctx context.Context, m *manifest.Manifest, suspect bool) (Resumed, error) {
	stored, known := m.PositionIn(v.TopicID())
	if !known {
		return v.resumeInNewTopic(ctx, m)
	}
	r := Resumed{Position: stored, Begin: m.Begin}
	next := make([]int64, len(v.Ranges)) // a partition that was added starts at 0
	copy(next, stored.Next)
	r.Position.Next = next
	for p, have := range v.Ranges {
		suspect = suspect || next[p] > have.High
	}
	if suspect {
		// Offsets that were copied may now have other records. Those are newer than all copied records.
		newer, err := v.Since(ctx, stored.Newest+1)
		if err != nil {
			return r, err
		}
		gap, setBack := manifest.Gap{From: stored.Through, To: v.Now, Cause: manifest.LogReplaced}, false
		for p := range next {
			setBack = setBack || newer[p] < next[p]
			next[p] = min(next[p], newer[p])
		}
		if setBack {
			r.Gaps = append(r.Gaps, gap)
		}
	}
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
		r.Lost += have.Start - next[p]
		next[p] = have.Start
	}
	if r.Lost > 0 {
		r.Gaps = append(r.Gaps, gap)
	}
	return r, nil
}

func (v *View) resumeInNewTopic(ctx context.Context, m *manifest.Manifest) (Resumed, error) {
	begin, oldest, err := v.Begin(ctx, nil)
	if err != nil {
		return Resumed{}, err
	}
	r := Resumed{Position: manifest.Position{TopicID: v.TopicID(), Through: oldest}, Begin: m.Begin}
	for _, have := range v.Ranges {
		r.Position.Next = append(r.Position.Next, have.Start)
	}
	// All partitions of a restored log start at the same offset, until its retention deletes records.
	untrimmed := !slices.ContainsFunc(v.Ranges, func(have eventlog.Range) bool { return have.Start != v.Ranges[0].Start })
	switch {
	case len(m.Positions) == 0 && len(m.Files) == 0:
		r.Begin = begin
	case len(m.Positions) > 0 && (!m.Sealed || !untrimmed):
		from := m.Current().Through
		r.Gaps = []manifest.Gap{{From: from, To: max(begin.Time, from+1), Cause: manifest.LogReplaced}}
	}
	return r, nil
}
