package newest

import (
	"bytes"
	"strconv"
	"time"

	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/windows"
	"github.com/gemello/gemello/windows/rowid"
)

// Lead is how long before its window's end a row can be written, because a pipeline accepts events that are
// five minutes early by default.
const Lead = 6 * time.Minute

// Place identifies a record, for example by its partition and offset. The rows of a part must be numbered
// in the order in which the records of each key were written.
type Place struct {
	Part int32
	Row  int64
}

// Record is a record of a topic.
type Record struct {
	Place
	Time      int64 // of arrival, in Unix milliseconds
	Key, Body []byte
	// Outside says that the caller does not want the record, which can still replace other records.
	Outside bool

	// The following fields come from the headers.
	Labeled    bool
	Label      rowid.Label // undefined unless Labeled
	Revision   uint32      // from GRACE
	Incomplete bool

	coder rowid.Coder
}

type header = struct {
	Key   string
	Value []byte
}

// ReadHeaders sets the fields that come from the headers. The record must already have its key.
func ReadHeaders[Header ~header](r *Record, headers []Header) {
	r.read(func(name string) []byte {
		for _, h := range headers {
			if header(h).Key == name {
				return header(h).Value
			}
		}
		return nil
	})
}

// ReadProperties is [ReadHeaders] for the JSON object in which the history keeps the headers.
func (r *Record) ReadProperties(object []byte) {
	if len(object) == 0 {
		r.Labeled, r.Revision, r.Incomplete = false, 0, false
		return
	}
	r.read(func(name string) []byte {
		// The hub's own values need no escapes, and a quote within any other string is escaped.
		var room [32]byte
		start := append(append(append(room[:0], '"'), name...), `":"`...)
		before, rest, found := bytes.Cut(object, start)
		if !found || bytes.HasSuffix(before, []byte(`\`)) {
			return nil
		}
		value, _, _ := bytes.Cut(rest, []byte(`"`))
		return value
	})
}

func (r *Record) read(valueOf func(name string) []byte) {
	label := valueOf(rowid.Header)
	r.Labeled = label != nil && r.coder.Parse(&r.Label, label, r.Key) == nil
	if r.Labeled {
		r.Revision, r.Incomplete = r.Label.Revision, r.Label.Incomplete
		return
	}
	r.Revision, r.Incomplete = 0, valueOf(device.HeaderIncomplete) != nil
	// In a routed message, kind and rev are properties that the device has chosen.
	if string(valueOf("kind")) == "update" && valueOf("iothub-message-source") == nil {
		revision, _ := strconv.ParseUint(string(valueOf("rev")), 10, 32) // without a number, the record is no revision
		r.Revision = uint32(revision)
	}
}

// Summary describes some records, so that a reader can skip them or [Resolve]. The manifest of the history
// stores a summary for each file of a topic.
type Summary struct {
	Labeled   int64 `json:"labeled,omitempty"`
	Unlabeled int64 `json:"unlabeled,omitempty"`
	Revisions int64 `json:"revisions,omitempty"`
	// Flagged counts the records that are incomplete or withdrawn.
	Flagged int64 `json:"flagged,omitempty"`

	// The bounds of the labels. The ends of the windows are in Unix milliseconds.
	FirstEnd   int64  `json:"firstEnd,omitempty"`
	LastEnd    int64  `json:"lastEnd,omitempty"`
	MinVersion uint64 `json:"minVersion,omitempty"`
	MaxVersion uint64 `json:"maxVersion,omitempty"`
	// Origin is zero unless all labels have the same.
	Origin Origin `json:"origin,omitzero"`
}

// Origin has the writer, the branch and the shape of a label.
type Origin [3]uint32

// OriginOf returns the origin of a label. That of a loose row is zero.
func OriginOf(l *rowid.Label) Origin {
	if l.Loose {
		return Origin{}
	}
	return Origin{l.Writer, l.Branch, l.Shape}
}

// Add adds a record.
func (s *Summary) Add(r *Record) {
	if r.Revision > 0 {
		s.Revisions++
	}
	if r.Incomplete || (r.Labeled && r.Label.Withdrawn) {
		s.Flagged++
	}
	if !r.Labeled {
		s.Unlabeled++
		return
	}
	end, version := r.Label.End.Millis(), r.Label.Version
	s.Merge(Summary{Labeled: 1, FirstEnd: end, LastEnd: end, MinVersion: version, MaxVersion: version, Origin: OriginOf(&r.Label)})
}

// Merge adds the records of another summary.
func (s *Summary) Merge(o Summary) {
	if s.Labeled == 0 {
		s.FirstEnd, s.LastEnd, s.MinVersion, s.MaxVersion = o.FirstEnd, o.LastEnd, o.MinVersion, o.MaxVersion
		s.Origin = o.Origin
	} else if o.Labeled > 0 {
		if s.Origin != o.Origin {
			s.Origin = Origin{}
		}
		s.FirstEnd, s.LastEnd = min(s.FirstEnd, o.FirstEnd), max(s.LastEnd, o.LastEnd)
		s.MinVersion, s.MaxVersion = min(s.MinVersion, o.MinVersion), max(s.MaxVersion, o.MaxVersion)
	}
	s.Labeled += o.Labeled
	s.Unlabeled += o.Unlabeled
	s.Revisions += o.Revisions
	s.Flagged += o.Flagged
}

// Records returns the number of records.
func (s Summary) Records() int64 { return s.Labeled + s.Unlabeled }

// IsTable reports whether any record has a header that matters to a reader of tables.
func (s Summary) IsTable() bool { return s.Labeled > 0 || s.Revisions > 0 || s.Flagged > 0 }

// HasWindows reports whether a labeled record can have a window that ends in a span.
func (s Summary) HasWindows(ends windows.Span) bool {
	return s.Labeled > 0 && s.FirstEnd <= ends.LastMillis() && s.LastEnd >= ends.FromMillis()
}

// IsOneRun reports whether the records are the ordinary rows of one run. A run writes each row once.
func (s Summary) IsOneRun() bool {
	return s.Unlabeled == 0 && s.Revisions == 0 && s.Flagged == 0 && s.MinVersion == s.MaxVersion
}

// ManyRecords is the size from which a table is trusted to have no second copy of a record, which only
// another program can have made. Records that are [Summary.IsOneRun] then need not be compared.
const ManyRecords = 100_000

// NeedsIndex reports whether [Resolve] has anything to do.
func (s Summary) NeedsIndex() bool {
	return s.IsTable() && (s.Records() < ManyRecords || !s.IsOneRun())
}
