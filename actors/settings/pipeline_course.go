package settings

import (
	"encoding/json"
	"fmt"
	"maps"
	"strings"
	"time"

	"github.com/gemello/gemello/sql/pipeline"
	"github.com/gemello/gemello/windows"
)

// PipelineCourse is followed by the name of a pipeline that was started in the past, edited or
// resumed. Its value is a [Course]. It has offsets, so a backup has a position in its place.
const PipelineCourse = "pipeline-course/"

const courseVersion = 1

// Course says which runs of a pipeline there are, and which rows each of them writes. A run is one
// definition with its state. The zero Course is that of a pipeline with one run that writes all rows.
type Course struct {
	Version  int   `json:"version"`
	Current  Run   `json:"current"`
	Previous []Run `json:"previous,omitempty"` // runs with rows left to write, the oldest first
	// Deciding is set while the last of Previous is held and Current has not begun. It is a version
	// of the settings that is newer than any in which another run was held.
	Deciding uint64    `json:"deciding,omitempty"`
	Switched time.Time `json:"switched,omitzero"` // when Current got its starts

	// Origin has the first offsets that any run may read, by topic and partition. Began is the time
	// from which they hold all input, or nil if that is not known.
	Origin map[string][]int64 `json:"origin,omitempty"`
	Began  *windows.Tick      `json:"began,omitempty"`
	// Backfilled is when the pipeline was started in the past, and From the first time of its rows.
	Backfilled time.Time     `json:"backfilled,omitzero"`
	From       *windows.Tick `json:"from,omitempty"`

	Resumes uint64 `json:"resumes,omitempty"` // how often the pipeline was told to resume

	// Widths has the sources that have gained partitions, by topic. KeysMoved is the event time after
	// which each key is in one partition again, or nil while that is not known.
	Widths    map[string]Width  `json:"widths,omitempty"`
	KeysMoved *windows.Tick     `json:"keysMoved,omitempty"`
	Gaps      []Gap             `json:"gaps,omitempty"`
	Added     []AddedPartitions `json:"added,omitempty"`
	Grew      time.Time         `json:"grew,omitzero"` // when Widths changed last

	// DeletedWriters has the deleted pipelines whose progress this pipeline had followed, by topic.
	DeletedWriters map[string]string `json:"deletedWriters,omitempty"`
}

// Width is the number of partitions of a source for which a pipeline was last prepared.
type Width struct {
	TopicID    string `json:"topicId"`
	Partitions int32  `json:"partitions"`
}

// AddedPartitions are the partitions from First on that a source gained when it reached a width.
type AddedPartitions struct {
	Topic string `json:"topic"`
	Width
	First int32 `json:"first"`
	// Watermarks has the least watermarks of all runs in these partitions, by the plan of TIMESTAMP BY.
	Watermarks map[string]windows.Tick `json:"watermarks"`
}

// InheritedWatermarks returns the Watermarks of an added partition, or nil for any other partition.
func (c *Course) InheritedWatermarks(topic, topicID string, partition int32) map[string]windows.Tick {
	for _, a := range c.Added {
		if a.Topic == topic && a.TopicID == topicID && partition >= a.First && partition < a.Partitions {
			return a.Watermarks
		}
	}
	return nil
}

// Gap is a warning that a run could not recompute its state exactly.
type Gap struct {
	Text  string    `json:"text"`
	Until time.Time `json:"until"` // when the status stops showing it

	// Topics is empty unless a restore has put the rows in doubt that the pipeline writes to these topics during
	// Written. Queries then show the gap too, and the owner can end it with an accept.
	Topics  []string     `json:"topics,omitempty"`
	Written windows.Span `json:"written,omitzero"`
	// Upgrade says that the migration has put the rows in doubt, and not a restore.
	Upgrade bool `json:"upgrade,omitempty"`
}

// IsDoubt reports whether the gap is a doubt about rows.
func (g Gap) IsDoubt() bool { return len(g.Topics) > 0 }

// ReferenceTime says that the rows with times before Passed were joined with earlier versions of
// reference data than the version ID.
type ReferenceTime struct {
	ID     uint64       `json:"id"`
	Passed windows.Tick `json:"passed,omitempty"`
}

// Hold makes the current run, whose definition is given, wait for a new run that takes over from it.
func (c *Course) Hold(d pipeline.Definition, number uint64) {
	old := c.Current
	old.Definition = &d
	c.Current = Run{Number: number, Edited: true, Regroups: old.Regroups, RegroupsOver: old.RegroupsOver}
	c.Previous, c.Deciding = append(c.Previous, old), number
}

// Run is one run of a pipeline. It writes the rows whose times are in (After, Until].
type Run struct {
	Number     uint64               `json:"number,omitempty"`     // see pipeline.Definition.Run
	Definition *pipeline.Definition `json:"definition,omitempty"` // nil for the current run
	After      *windows.Tick        `json:"after,omitempty"`
	Until      *windows.Tick        `json:"until,omitempty"`

	// Edited says that the run follows another. Inherits says that the other run was suspended, and that
	// this run takes over where the other has stopped on each partition.
	Edited   bool `json:"edited,omitempty"`
	Inherits bool `json:"inherits,omitempty"`
	// Retimed says that the run's actors get other times for a record than those of the other run did.
	Retimed bool `json:"retimed,omitempty"`
	// Expired names a source that lacks records for the open windows, so that After lies beyond those windows.
	Expired string `json:"expired,omitempty"`
	// Seen is the latest time of a record that earlier runs had read. The run itself may start after that record.
	Seen *windows.Tick `json:"seen,omitempty"`

	IDs    []string              `json:"ids,omitempty"`    // of the queries of a previous run
	Starts map[string][]RunStart `json:"starts,omitempty"` // by topic and partition
	Begun  bool                  `json:"begun,omitempty"`  // the run has caught up on all partitions
	// Heeds has the IDs of the queries of earlier runs, whose idle clocks also move this run's.
	Heeds []string `json:"heeds,omitempty"`
	// LimitsLeadsFrom is [windows.Leads.From], if a release up to 0.4 has let fast clocks advance the watermark.
	LimitsLeadsFrom *windows.Tick `json:"limitsLeadsFrom,omitempty"`
	// References says when the earlier runs switched their reference data, by the key of the reference.
	References map[string][]ReferenceTime `json:"references,omitempty"`

	// Former is what the run keeps of an earlier release. Suspension is empty unless the migration has suspended the run,
	// and is the cause.
	Former     pipeline.Former `json:"former,omitzero"`
	Suspension string          `json:"suspension,omitempty"`

	Single       []string `json:"single,omitempty"`   // sources for which the run keeps its plan for one partition
	Regroups     bool     `json:"regroups,omitempty"` // see pipeline.Definition.Regroup
	RegroupsOver bool     `json:"regroupsOver,omitempty"`
	Grown        string   `json:"grown,omitempty"` // the source whose new partitions have caused the run

	// Written is nil unless the run was restored from a backup. It has a time for each query, up to which
	// the earlier hub has written the rows.
	Written []windows.Tick `json:"written,omitempty"`
	// Partial has the rows for which a restore or an edit has lost input, by the index of their query.
	Partial map[int]windows.Span `json:"partial,omitempty"`
	// SkipsPartial says that Partial has the rows for which a backfill lacks input, and that they are not written.
	SkipsPartial bool `json:"skipsPartial,omitempty"`
}

// Of returns a definition as the run compiles it.
func (r *Run) Of(d pipeline.Definition) pipeline.Definition {
	d.Run, d.Regroup, d.RegroupOver, d.Former = r.Number, r.Regroups, r.RegroupsOver, r.Former
	return d
}

// MarshalJSON writes the run with its definition in the stored form.
func (r Run) MarshalJSON() ([]byte, error) {
	type plain Run
	stored := struct {
		plain
		Definition *storedDefinition `json:"definition,omitempty"`
	}{plain: plain(r)}

	if r.Definition != nil {
		stored.Definition = storedForm(*r.Definition)
	}
	return json.Marshal(stored)
}

// RunStart is where a run begins in one partition.
type RunStart struct {
	Offset int64 `json:"offset"`
	// End is how far the partition had been read or written when the run was created.
	End int64 `json:"end"`
	// After replaces the run's After in this partition.
	After *windows.Tick `json:"after,omitempty"`
	// Arrival is the run's least arrival clock from the offset ArrivalFrom on; nil: there is none.
	Arrival     *windows.Tick `json:"arrival,omitempty"`
	ArrivalFrom int64         `json:"arrivalFrom,omitempty"`
	// Written replaces the run's Written in this partition.
	Written []windows.Tick `json:"written,omitempty"`
}

// Start returns where the run begins in a partition, if it has a start there.
func (r *Run) Start(topic string, partition int32) (RunStart, bool) {
	if starts := r.Starts[topic]; int(partition) < len(starts) {
		return starts[partition], true
	}
	return RunStart{}, false
}

func isPipelineCourse(key string) bool { return strings.HasPrefix(key, PipelineCourse) }

// ParseCourse parses the value of a pipeline's course, which may be nil.
func ParseCourse(name string, value []byte) (c Course, err error) {
	if value == nil {
		return c, nil
	}
	if err := json.Unmarshal(value, &c); err != nil {
		return c, fmt.Errorf("cannot parse the stored setting %s, which is damaged or from a newer version of gemello: %w", PipelineCourse+name, err)
	}
	if c.Version != courseVersion {
		return c, fmt.Errorf("the stored setting %s has the unknown version %d; upgrade this node", PipelineCourse+name, c.Version)
	}

	for _, run := range c.Previous {
		if run.Definition != nil {
			run.Definition.Former = run.Former
		}
	}
	return c, nil
}

// Entry returns the setting that stores the course of a pipeline.
func (c Course) Entry(name string) (Entry, error) {
	c.Version = courseVersion
	v, err := json.Marshal(&c)
	return Entry{Key: PipelineCourse + name, Value: v}, err
}

// Runs returns the definitions of the runs that have begun, the oldest first, given the pipeline's
// stored definition.
func (c *Course) Runs(current pipeline.Definition) []pipeline.Definition {
	list := make([]pipeline.Definition, 0, len(c.Previous)+1)
	for i := range c.Previous {
		list = append(list, c.Previous[i].Of(*c.Previous[i].Definition))
	}
	if c.Deciding == 0 {
		list = append(list, c.Current.Of(current))
	}
	return list
}

// Course returns the course of a pipeline. A course that cannot be parsed is reported by
// [Settings.PipelineRuns].
func (s *Settings) Course(name string) Course {
	c, _ := ParseCourse(name, s.Get(PipelineCourse+name))
	return c
}

// Runs are the runs of all pipelines as of one version of the settings. The caller must not change
// the courses.
type Runs struct {
	Definitions []pipeline.Definition // by name; of one pipeline, the oldest run first
	Courses     map[string]*Course    // of the pipelines that have one
	Version     uint64
}

// PipelineRuns is [Settings.Pipelines] with the earlier definitions that still write rows, and
// without those that have not begun.
func (s *Settings) PipelineRuns() (Runs, error) {
	for {
		defs, version, err := s.Pipelines()
		if err != nil {
			return Runs{}, err
		}
		courses, at, err := s.Courses()
		if err != nil {
			return Runs{}, err
		}
		if at != version {
			continue
		}
		runs := Runs{Courses: courses, Version: version}
		for _, d := range defs {
			if c := courses[d.Name]; c != nil {
				runs.Definitions = append(runs.Definitions, c.Runs(d)...)
			} else {
				runs.Definitions = append(runs.Definitions, d)
			}
		}
		return runs, nil
	}
}

// parsedCourses are the courses of a version.
type parsedCourses struct {
	byName  map[string]*Course
	version uint64 // plus one; 0: there is none
}

// Courses returns the courses by the name of the pipeline, and the version of the settings that has
// them. The caller must not change a course.
func (s *Settings) Courses() (map[string]*Course, uint64, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.courses.version != s.version+1 {
		byName := map[string]*Course{}
		for key, v := range s.values {
			if name, ok := strings.CutPrefix(key, PipelineCourse); ok {
				c, err := ParseCourse(name, v)
				if err != nil {
					return nil, 0, err
				}
				byName[name] = &c
			}
		}
		s.courses = parsedCourses{byName, s.version + 1}
	}
	return maps.Clone(s.courses.byName), s.version, nil
}
