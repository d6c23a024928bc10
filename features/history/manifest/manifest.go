package manifest

import (
	"cmp"
	"slices"

	"github.com/gemello/gemello/features/history/rowfile"
	"github.com/gemello/gemello/features/history/shred"
	"github.com/gemello/gemello/persistence/eventlog"
	"github.com/gemello/gemello/persistence/history"
)

const (
	maxGaps      = 100
	maxPositions = 8
	maxReceipts  = 32
)

// Manifest is one state of a source's history. All times are Unix milliseconds. A manifest that has
// been published or loaded is shared, so change only a [Manifest.Clone].
type Manifest struct {
	Hub    string `json:"hub"` // the hub's ID, which survives a restore
	Source string `json:"source"`
	Number int64  `json:"number"`
	Writer string `json:"writer"` // random for each session of a recorder
	Time   int64  `json:"time"`   // when the manifest was written
	// Uptime is for how many milliseconds the source has been recorded. Setting the clock does not
	// change it.
	Uptime int64 `json:"uptime"`
	// Deleted marks the last manifest of a history that was deleted.
	Deleted bool `json:"deleted,omitempty"`
	// Mirror means that the files only repeat the records that the source's topic has. They are valid as long as
	// the log's last restore is that of the time Restored, and the log has not been set back.
	Mirror   bool  `json:"mirror,omitempty"`
	Restored int64 `json:"restored,omitempty"`

	// Sealed means that the hub stopped after it had copied all records.
	Sealed bool `json:"sealed,omitempty"`
	// Restarted is when the history began again because its location was found empty.
	Restarted int64 `json:"restarted,omitempty"`
	Begin     Begin `json:"begin"`
	// Positions has the current topic last, after earlier topics of the same name.
	Positions []Position `json:"positions,omitempty"`
	Gaps      []Gap      `json:"gaps,omitempty"`
	Files     []File     `json:"files,omitempty"`
	// Removed is nil until files have expired. Use [Manifest.Removals] to read it.
	Removed     []Removal   `json:"removed,omitempty"`
	Unannounced Unannounced `json:"unannounced,omitzero"`
	// Lost describes the files that the owner has given up. It is never changed in place.
	Lost []Removal `json:"lost,omitempty"`
	// Imports can also have imports whose files are gone. LastImport is the greatest number that was ever given.
	Imports    history.Imports `json:"imports,omitempty"`
	LastImport int32           `json:"lastImport,omitempty"`
	// Receipts are those of the newest requests that have added or removed imported rows, oldest first.
	Receipts []Receipt `json:"receipts,omitempty"`
	// Retired has the names in the folders of days that belong to replaced files, oldest first. Any other
	// unlisted file in such a folder is kept until its day expires.
	Retired []string `json:"retired,omitempty"`
	// Fields has the columns for fields that the files may have. It is nil if an earlier release has written
	// the manifest.
	Fields shred.Registry `json:"fields,omitzero"`
}

// Unannounced has the times of the readings of an import whose repairs may not have been started.
type Unannounced struct {
	history.Period
	Imported int64 `json:"imported"`
	// Devices has the parts of the period that concern each device. Without it, the period concerns all devices.
	Devices []DevicePeriod `json:"devices,omitempty"`
}

// DevicePeriod has the times of some readings of a device.
type DevicePeriod struct {
	Device string `json:"device"`
	history.Period
}

// Receipt says how many rows a request has added or removed. A request is repeated if the writer changes
// before it responds, and the next writer would otherwise find the work done and report no rows.
type Receipt struct {
	Request string `json:"request"`
	Rows    int64  `json:"rows"`
}

// Begin is the time before which records may be missing.
type Begin struct {
	Time  int64 `json:"time"`
	Cause Cause `json:"cause"`
}

// Cause says why records are missing.
type Cause string

// The causes of a [Begin] or a [Gap].
const (
	NothingOlder Cause = "first"     // the source never had older records
	LogRetention Cause = "retention" // the log deleted the records before they were copied
	LogReplaced  Cause = "replaced"  // the hub was restored from a backup file, or the topic was created again
	LogRestored  Cause = "restored"  // the hub was restored from an exact backup
	LogSetBack   Cause = "setback"   // the log lost its newest records
	Expired      Cause = "keep"      // the files were older than the time to keep
	SizeLimit    Cause = "size"      // the files were deleted to stay within the size limit
	GivenUp      Cause = "damage"    // the file was missing or damaged, and the owner has given it up
)

// Position says how far a topic has been copied.
type Position struct {
	TopicID string  `json:"topicId"`
	Next    []int64 `json:"next"` // by partition, the first offset that has not been copied
	// Trails identify the records before Next. Earlier releases store none.
	Trails []eventlog.Trail `json:"trails,omitempty"`
	// Through is the time before which all records have been copied.
	Through int64 `json:"through"`
	// Newest is at least the timestamp of every record before Next.
	Newest int64 `json:"newest"`
	// CaughtUp is the uptime at which the recorder last reached the end of the topic, or nil.
	CaughtUp *int64 `json:"caughtUp,omitempty"`
}

// Gap is a period in which records may be missing.
type Gap struct {
	From  int64 `json:"from"`
	To    int64 `json:"to"`
	Cause Cause `json:"cause"`
}

// Level says how far a file has been merged.
type Level int

// The levels of files.
const (
	Copied Level = iota // as it was copied from the log
	Hourly              // merged from the files of an hour, or just imported
	Final               // belongs to a finished day, and is merged again only if it is filed by period
)

// File is a Parquet file of the history.
type File struct {
	Name  string `json:"name"` // relative to the source's folder
	Day   int64  `json:"day"`  // the start of the day to which the file belongs
	Level Level  `json:"level"`
	// Uptime is the source's uptime from which the age of the file counts.
	Uptime int64 `json:"uptime"`
	// Damaged means that a merge could not read the file.
	Damaged bool   `json:"damaged,omitempty"`
	Top     Sender `json:"top,omitzero"`
	// Imported is when the file's rows were imported, or 0 if they were copied from the log. No file has
	// rows of both kinds.
	Imported int64 `json:"imported,omitempty"`
	// FirstImport and LastImport are bounds for the numbers of the imports that have rows in the file.
	FirstImport int32 `json:"firstImport,omitempty"`
	LastImport  int32 `json:"lastImport,omitempty"`
	// Purged is the stamp up to which deletions have been applied to the file; see deletions.Set.
	Purged int64 `json:"purged,omitempty"`
	// ByPeriod means that all rows have a label, and that Day is the day of their windows instead of their arrival.
	// All versions of a row are then in the files of one day.
	ByPeriod bool             `json:"byPeriod,omitempty"`
	Current  history.Currency `json:"current,omitempty"`

	// Checked is the number of a manifest whose fields had the types that the file's columns have. It is 0 for the
	// file of an earlier release.
	Checked int64 `json:"checked,omitempty"`

	rowfile.Summary
}

// Clone returns a copy whose slices may be changed. The offsets of the positions, the imports and the fields
// remain shared.
func (m *Manifest) Clone() *Manifest {
	c := *m
	c.Positions, c.Gaps, c.Files = slices.Clone(m.Positions), slices.Clone(m.Gaps), slices.Clone(m.Files)
	c.Retired, c.Receipts = slices.Clone(m.Retired), slices.Clone(m.Receipts)
	return &c
}

// Retire takes a file out of the manifest before its day expires.
func (m *Manifest) Retire(old File) {
	m.Files = slices.DeleteFunc(m.Files, func(f File) bool { return f.Name == old.Name })
	if old.Level == Final { // an interrupted move may have put the file in the folder of its day already
		m.Retired = append(m.Retired, old.DayName())
	}
}

// Current returns the position in the topic that was copied last, or the zero value.
func (m *Manifest) Current() Position {
	if len(m.Positions) == 0 {
		return Position{}
	}
	return m.Positions[len(m.Positions)-1]
}

// PositionIn returns the position in the topic with an ID.
func (m *Manifest) PositionIn(topicID string) (Position, bool) {
	for _, p := range m.Positions {
		if p.TopicID == topicID {
			return p, true
		}
	}
	return Position{}, false
}

// SetPosition makes p the current position. The positions in earlier topics are kept, so that the
// original hub can continue after a restored copy has used its location.
func (m *Manifest) SetPosition(p Position) {
	m.Positions = slices.DeleteFunc(m.Positions, func(old Position) bool { return old.TopicID == p.TopicID })
	m.Positions = append(m.Positions[max(len(m.Positions)-maxPositions+1, 0):], p)
}

// AddReceipt adds a receipt, and drops the oldest receipt if there are too many.
func (m *Manifest) AddReceipt(r Receipt) {
	m.Receipts = append(m.Receipts[max(len(m.Receipts)-maxReceipts+1, 0):], r)
}

// AddGaps adds gaps, and joins those that overlap. Beyond maxGaps it also joins the oldest gaps,
// which overstates what is missing but hides nothing.
func (m *Manifest) AddGaps(gaps ...Gap) {
	all := slices.Concat(m.Gaps, gaps)
	slices.SortStableFunc(all, func(a, b Gap) int { return cmp.Compare(a.From, b.From) })
	m.Gaps = nil
	for i, g := range all {
		n := len(m.Gaps)
		if n > 0 && (g.From <= m.Gaps[n-1].To && g.Cause == m.Gaps[n-1].Cause || n+len(all)-i > maxGaps) {
			m.Gaps[n-1].To = max(m.Gaps[n-1].To, g.To)
		} else {
			m.Gaps = append(m.Gaps, g)
		}
	}
}

// Size returns the sums over all files.
func (m *Manifest) Size() (rows, bytes int64) {
	for i := range m.Files {
		rows, bytes = rows+m.Files[i].Rows, bytes+m.Files[i].Bytes
	}
	return rows, bytes
}

// MayHaveImport reports whether the file can have rows of an import.
func (f *File) MayHaveImport(im *history.Import) bool {
	return f.FirstImport <= im.Number && im.Number <= f.LastImport && f.Arrived().Overlaps(im.Period.Span())
}

// KeptImports returns a copy of the imports that can still have rows.
func (m *Manifest) KeptImports() history.Imports {
	return slices.DeleteFunc(slices.Clone(m.Imports), func(im history.Import) bool {
		return im.Added == 0 || !slices.ContainsFunc(m.Files, func(f File) bool { return f.MayHaveImport(&im) })
	})
}
