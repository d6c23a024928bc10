package newest

import (
	"cmp"
	"fmt"
	"math"

	"github.com/gemello/gemello/internal/warning"
	"github.com/gemello/gemello/windows"
	"github.com/gemello/gemello/windows/doubts"
	"github.com/gemello/gemello/windows/rowid"
)

// Scan calls visit with the records, in any order. Each call must give the same records at the same places,
// except those that have expired or that it need not give. A record must be valid only during its visit.
type Scan func(need *Need, visit func(*Record)) error

// Need says what a [Scan] must give.
type Need struct {
	// Ends limits the windows of labeled records, in whole milliseconds. It can shrink during the scan.
	Ends   windows.Span
	Bodies bool
}

// Options configure [Resolve].
type Options struct {
	// MaxMemory is in bytes; 0 is 32 MiB. The index adds a few bits for each record, at most.
	MaxMemory int64
	// Withdrawn keeps a withdrawn row if it is the newest version.
	Withdrawn bool
	// Explains reports whether an incomplete row needs no warning of its own. It may be nil.
	Explains func(*rowid.Label) bool
}

// Index knows the records that are not part of the table. The zero value hides nothing. Several goroutines
// may use an index at once.
type Index struct {
	hidden placeSet

	// The following counts leave out the records that are [Record.Outside].

	// Hidden counts the records that are replaced or withdrawn.
	Hidden int64
	// Incomplete counts the incomplete rows that remain.
	Incomplete int64
	// Doubtful counts the records that may be a version of another row, which therefore remains.
	Doubtful int64
	// Moved counts the rows without a label whose newest version is outside.
	Moved int64
	// Presumed counts the hidden records without a label. They may not be the rows of a pipeline at all.
	Presumed int64
	// Doubled counts the groups and times that have rows of several pipelines. It is 0 with [Options.Withdrawn].
	Doubled int64
}

// Hides reports whether the record at a place is replaced or withdrawn.
func (x *Index) Hides(p Place) bool { return x.hidden.has(p) }

// The codes of warnings.
const (
	RowVersions       = "rowVersions"
	PresumedRevisions = "presumedRevisions"
)

// Warnings returns the warnings about the table of a topic.
func (x *Index) Warnings(topic string) (all []warning.Coded) {
	add := func(count int64, code, text string) {
		rows := fmt.Sprintf("%d rows", count)
		if count == 1 {
			rows = "1 row"
		}
		if count > 0 {
			all = append(all, warning.Coded{Code: code, Message: fmt.Sprintf(text, rows, topic)})
		}
	}
	add(x.Incomplete, doubts.IncompleteRows, "the range includes %s of %s that the pipeline has marked as incomplete, because some input was missing")
	add(x.Doubtful, RowVersions, "a window may count more than once: the hub cannot tell which earlier versions %s of %s should replace, because rows of earlier releases and fanned-out rows have no identity")
	add(x.Moved, RowVersions, "the range lacks %s of %s whose corrected version is outside the range, because rows of earlier releases go by their arrival time; choose a longer range")
	add(x.Presumed, PresumedRevisions, "the result leaves out %s of %s, because a later record with the same key and datetimes has the headers kind: update and rev; "+
		"if those records are not revisions from a pipeline, read them all with gemello sql --all-versions")
	add(x.Doubled, RowVersions, "a window may count more than once: for %s of %s, another pipeline has written a row with the same group and time; "+
		"a pipeline replaces only the rows that were written under its own name, so give each pipeline its own topic")
	return all
}

// resolver is one call of [Resolve].
type resolver struct {
	Index
	o Options
	// explained are the incomplete rows that do not count in Index.Incomplete.
	explained placeSet
	// successors are the records for which an earlier version was found.
	successors    placeSet
	hasUnlabeled  bool
	lastUnlabeled int64 // the time of arrival
	// The least and the greatest writer among the labels.
	minWriter, maxWriter uint32
}

// Resolve reads some records, usually once, and finds those that are replaced or withdrawn.
func Resolve(scan Scan, all Summary, o Options) (*Index, error) {
	r := &resolver{
		Index: Index{hidden: placeSet{}}, o: o, explained: placeSet{}, successors: placeSet{},
		hasUnlabeled: all.Unlabeled > 0, lastUnlabeled: math.MinInt64, minWriter: math.MaxUint32,
	}
	memory := cmp.Or(o.MaxMemory, 32<<20)
	byLabel := grouper{scan: scan, memory: memory, identify: identifyLabeled, settle: r.keepNewest}
	err := byLabel.run(all.Labeled, r.count)
	if err == nil && r.hasUnlabeled && (all.Revisions > 0 || all.Labeled > 0) {
		byBody := grouper{scan: scan, memory: memory, bodies: true, identify: r.identifyByBody, settle: r.followRevisions}
		err = byBody.run(all.Records(), func(*Record) {})
	}
	if err == nil && r.minWriter < r.maxWriter && !o.Withdrawn {
		byGroup := grouper{scan: scan, memory: memory, identify: r.identifyByGroup, settle: r.compareWriters}
		err = byGroup.run(all.Labeled, func(*Record) {})
	}
	index := r.Index // a copy, so that the resolver's memory is freed
	return &index, err
}

// count notes what a record means by itself. The counts fall again when its other versions are found.
func (r *resolver) count(record *Record) {
	if !record.Labeled {
		r.lastUnlabeled = max(r.lastUnlabeled, record.Time)
	}
	if record.Outside {
		return
	}
	if record.Labeled {
		r.minWriter, r.maxWriter = min(r.minWriter, record.Label.Writer), max(r.maxWriter, record.Label.Writer)
	}
	if record.Incomplete {
		r.countIncomplete(record)
	}
	if record.Revision > 0 && (r.hasUnlabeled || record.Label.Loose) {
		r.Doubtful++
	}
	if record.Labeled && record.Label.Withdrawn && !r.o.Withdrawn {
		r.hide(new(entryOf(record)))
	}
}

func (r *resolver) countIncomplete(record *Record) {
	if record.Labeled && r.o.Explains != nil && r.o.Explains(&record.Label) {
		r.explained.add(record.Place)
	} else {
		r.Incomplete++
	}
}

func (r *resolver) hide(e *entry) {
	if e.outside || r.hidden.has(e.place) {
		return
	}
	r.hidden.add(e.place)
	r.Hidden++
	if !e.labeled {
		r.Presumed++
	}
	if e.rank.Incomplete && !r.explained.has(e.place) {
		r.Incomplete--
	}
}

func identifyLabeled(dst []byte, r *Record) (identity []byte, end int64) {
	if !r.Labeled || r.Label.Loose {
		return dst, 0
	}
	return r.Label.AppendIdentity(dst), r.Label.End.Millis()
}

// keepNewest hides the replaced versions of one row, and returns the others.
func (r *resolver) keepNewest(versions []entry) []entry {
	kept := versions[:0]
	rankOf := func(i int) rowid.Rank { return versions[i].rank }

	rowid.Newest(len(versions), rankOf, func(i int, counts bool) {
		if i > 0 && r.hasUnlabeled {
			r.noteSuccessor(&versions[i])
		}

		if counts {
			kept = append(kept, versions[i])
		} else {
			r.hide(&versions[i])
		}
	})
	return kept
}

func (r *resolver) noteSuccessor(e *entry) {
	if e.rank.Revision > 0 && !e.outside && !r.successors.has(e.place) {
		r.Doubtful--
	}
	r.successors.add(e.place)
}

// placeSet is a sparse bitmap. The Row of a key is the number of a chunk.
type placeSet map[Place]*[chunkRows / 64]uint64

const chunkRows = 1024

func (s placeSet) add(p Place) {
	key := Place{p.Part, p.Row / chunkRows}
	if s[key] == nil {
		s[key] = new([chunkRows / 64]uint64)
	}
	s[key][p.Row%chunkRows/64] |= 1 << (p.Row % 64)
}

func (s placeSet) has(p Place) bool {
	chunk := s[Place{p.Part, p.Row / chunkRows}]
	return chunk != nil && chunk[p.Row%chunkRows/64]&(1<<(p.Row%64)) != 0
}
