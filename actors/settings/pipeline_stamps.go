package settings

import (
	"encoding/json"
	"slices"
	"time"

	"github.com/gemello/gemello/windows"
	"github.com/gemello/gemello/windows/rowid"
)

// PipelineStamps is followed by the name of a pipeline with windows. Its value is [Stamps].
//
// The stamps are not part of the [Course], because they must outlast the pipeline and the log.
const PipelineStamps = "pipeline-stamps/"

const (
	stampsVersion = 1
	// stampStep is the least distance between two stamps. It leaves room for the revisions of a row.
	stampStep = 100_000
)

// Stamps has the stamps of a pipeline's runs, and what the stamps of the next run follow from.
type Stamps struct {
	Version int          `json:"version"`
	Newest  uint64       `json:"newest"` // the greatest rowid.Stamp.Version so far
	Runs    []StampedRun `json:"runs,omitempty"`
	// RowsAfter is a time before all rows since the pipeline last started, or nil if that is not known.
	RowsAfter *windows.Tick `json:"rowsAfter,omitempty"`
	// Written has the ends of the windows that were written before the last change, by topic.
	Written map[string]windows.Span `json:"written,omitempty"`
	// Read is the latest event time of the input before the last change.
	Read *windows.Tick `json:"read,omitempty"`
	// Meanings says how the rows of each topic were computed when the pipeline was deleted.
	Meanings map[string]Meaning `json:"meanings,omitempty"`
	// Notes has the changes that have put rows in doubt.
	Notes []Note `json:"notes,omitempty"`
	// Holes is only in the stamps of earlier releases.
	Holes []Hole `json:"holes,omitempty"`
}

// StampedRun has a stamp for each query of the runs from Number on.
type StampedRun struct {
	Number  uint64        `json:"number,omitempty"`
	Queries []rowid.Stamp `json:"queries"`
}

// ParseStamps parses the stamps of a pipeline. A missing or unreadable value gives no stamps, and the next
// stamp then follows from the clock alone.
func ParseStamps(value []byte) (s Stamps) {
	if json.Unmarshal(value, &s) != nil || s.Version != stampsVersion {
		return Stamps{}
	}
	return s
}

// Entry returns the setting that stores the stamps of a pipeline.
func (s *Stamps) Entry(name string) (Entry, error) {
	s.Version = stampsVersion
	v, err := json.Marshal(s)
	return Entry{Key: PipelineStamps + name, Value: v}, err
}

// Advance raises Newest to the version for a new run: the time, or more if the clock is behind.
func (s *Stamps) Advance(now time.Time) {
	s.Newest = max(uint64(max(now.UnixMicro(), 0)), s.Newest+stampStep)
}

// Of returns the stamps of a run's queries. A run that the hub has started by itself, because a source has
// gained partitions, continues the stamps of the run before it.
func (s *Stamps) Of(number uint64) []rowid.Stamp {
	for _, run := range slices.Backward(s.Runs) {
		if run.Number <= number {
			return run.Queries
		}
	}
	return nil
}

// Add adds the newest run, and forgets the runs before the run with the number oldest.
func (s *Stamps) Add(run StampedRun, oldest uint64) {
	s.Runs = slices.DeleteFunc(s.Runs, func(r StampedRun) bool { return r.Number >= run.Number })
	for len(s.Runs) > 1 && s.Runs[1].Number <= oldest {
		s.Runs = s.Runs[1:]
	}
	s.Runs = append(s.Runs, run)
}

// Stamp returns the stamp of one query in a run of a pipeline.
func (s *Settings) Stamp(name string, run uint64, query int) (stamp rowid.Stamp) {
	stamps := ParseStamps(s.Get(PipelineStamps + name))
	if queries := stamps.Of(run); query < len(queries) {
		stamp = queries[query]
	}
	// An earlier release has started a pipeline in the past without giving it a stamp.
	if backfilled := s.Course(name).Backfilled.UnixMicro(); backfilled > int64(stamps.Newest) {
		return rowid.Stamp{Version: uint64(backfilled)}
	}
	return stamp
}
