package backup

import (
	"context"
	"encoding/hex"
	"errors"
	"slices"

	"github.com/gemello/gemello/actors/settings"
	"github.com/gemello/gemello/actors/streams/reach"
	"github.com/gemello/gemello/persistence/eventlog"
	"github.com/gemello/gemello/sql"
	"github.com/gemello/gemello/sql/pipeline"
	"github.com/gemello/gemello/windows"
)

// place makes step 3 of [position] for one source.
func (s *positionSurvey) place(ctx context.Context, r *runAt, topic string, at *position) error {
	info, err := s.Log.Topic(ctx, topic)
	switch {
	case errors.Is(err, eventlog.ErrNoTopic): // nothing can be read again
		return nil
	case eventlog.Denied(err): // a hidden topic can still have its records
		at.Inexact = true
		return nil
	case err != nil:
		return err
	case r.entries[topic] == nil: // the pipeline does not run, so its progress is unknown
		at.Inexact = true
		return nil
	}

	retained, err := s.inputs.Of(ctx, s.Log, topic)
	if err != nil {
		return err
	}

	starts, neededAfter := s.writtenStarts(r, topic, at)
	var needed []int64 // by partition, the first offset that can affect an unwritten row
	if neededAfter != windows.MaxTick {
		if needed, err = s.Catalog.OffsetsFor(ctx, &r.def, r.compiled.Plan, topic, neededAfter, retained); err != nil {
			return err
		}
	}

	for p := range starts {
		origin, end := r.offsetsRead(topic, p)
		oldest := retained[int32(p)].Start
		from := end

		// The restored run rebuilds its state from the records that it reads again.
		if p < len(needed) && !r.stampsOnRead() {
			from = min(from, needed[p])
			for _, entry := range r.entries[topic][p] {
				from = min(from, entry.Rewind)
			}
			if oldest > origin && at.needsDeletedRecords(r, topic, from, oldest) {
				at.loseDeletedInput(topic)
			}
		}

		// No backup has the births of Sparkplug nodes, so the restored run looks for them in all records.
		if r.def.Format == pipeline.Sparkplug && !r.stampsOnRead() {
			from = min(from, oldest)
		}

		starts[p].Offset = max(from, origin)
		starts[p].End = end

		// The course keeps the origin of the pipeline's first run.
		if earlier := r.course.Origin[topic]; p < len(earlier) {
			origin = earlier[p]
		}
		at.Course.Origin[topic] = append(at.Course.Origin[topic], origin)
	}

	at.Course.Current.Starts[topic] = starts
	at.TopicIDs[topic] = hex.EncodeToString(info.ID[:])
	at.Inexact = at.Inexact || r.unsettled
	return nil
}

// offsetsRead returns the offset at which the run began on a partition, and the first offset that is unread.
func (r *runAt) offsetsRead(topic string, p int) (origin, end int64) {
	duty := r.duty(topic, p)
	entries := r.entries[topic][p]

	origin = max(duty.Start, 0)
	if len(entries) > 0 {
		origin = entries[0].From
	}

	// The previous run or an earlier hub has read the records below Takes.
	end = origin
	if duty.Inherits || duty.Restored.Written != nil {
		end = max(end, duty.Takes)
	}

	for _, entry := range entries {
		origin = min(origin, entry.From)
		end = max(end, entry.next)
	}
	return origin, end
}

// needsDeletedRecords reports whether a run that reads again from an offset may need records below the
// oldest offset of that partition.
func (at *position) needsDeletedRecords(r *runAt, topic string, from, oldest int64) bool {
	if from != oldest {
		return from < oldest
	}

	// Rewind points do not cover the state behind the shuffle topic, which may reach further back.
	shuffles := r.entries[r.compiled.Shuffle.Name] != nil
	return shuffles && at.Lookback > 0 && at.keepsState(topic)
}

// writtenStarts returns starts without offsets, and the time after which records of the topic can affect
// the rows that are not written yet. That time is MaxTick if no record has to be read again.
func (s *positionSurvey) writtenStarts(r *runAt, topic string, at *position) (starts []settings.RunStart, needed windows.Tick) {
	starts = make([]settings.RunStart, len(r.entries[topic]))
	needed = windows.MaxTick

	for i, q := range r.compiled.Plan {
		writer, times := s.written(r, i)
		writesHere := writer == topic && times != nil
		readsAgain := q.KeepsState() && slices.Contains(at.Queries[i].Sources, topic)

		for p := range starts {
			written := at.Course.Current.Written[i]
			if writesHere {
				written = times[p]
			}
			starts[p].Written = append(starts[p].Written, written)

			if readsAgain {
				needed = min(needed, reach.OldestNeeded([]*sql.Query{q}, written))
			}
		}
	}
	return starts, needed
}
