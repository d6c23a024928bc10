package statusapi

import "time"

// Status is the state of a hub's history.
type Status struct {
	Enabled bool `json:"enabled"`
	// Reason says why the history is off, and how to turn it on.
	Reason string `json:"reason,omitempty"`
	// Location is the folder or the bucket. Only admins get it.
	Location string `json:"location,omitempty"`
	// Node is the node that copies records to the history. It is empty while no node does.
	Node     string `json:"node,omitempty"`
	Bytes    int64  `json:"bytes"`
	MaxBytes int64  `json:"maxBytes"`
	// Sources has the devices first, and then the topics by name.
	Sources  []Source  `json:"sources"`
	Results  Results   `json:"results,omitzero"`
	Problems []Problem `json:"problems"`
}

// Results describes the files of the result topics that have no history. They do not count towards MaxBytes.
type Results struct {
	Topics int   `json:"topics"`
	Rows   int64 `json:"rows"`
	Bytes  int64 `json:"bytes"`
}

// Source is the history of the devices or of one topic.
type Source struct {
	Source string `json:"source"`
	Keep   string `json:"keep"`
	// From and To are the range of arrival times that the files cover.
	From  time.Time `json:"from,omitzero"`
	To    time.Time `json:"to,omitzero"`
	Files int       `json:"files"`
	Bytes int64     `json:"bytes"`
	Rows  int64     `json:"rows"`
	// TopDevice is the device that sent the largest part of Bytes, and TopPercent estimates that part.
	TopDevice  string `json:"topDevice,omitempty"`
	TopPercent int64  `json:"topPercent,omitempty"`
	// ImportedFrom is the time of the oldest imported reading, which can be before From.
	ImportedFrom time.Time `json:"importedFrom,omitzero"`
	// Unpurged counts the files that may still have rows of a device whose history was deleted.
	Unpurged int `json:"unpurged,omitempty"`
	// Lag is the number of offsets in the log that are not in the files yet.
	Lag  int64 `json:"lag"`
	Gaps []Gap `json:"gaps"`
	// Shortened says that the size limit has deleted files that are younger than Keep.
	Shortened bool `json:"shortened"`
	// Restarted is when the history began again, because its files were not at the location.
	Restarted time.Time `json:"restarted,omitzero"`
	// Unknown says that the state of the source could not be read, so the numbers are meaningless.
	Unknown bool `json:"unknown,omitempty"`
}

// Gap is a range of arrival times in which records may be missing.
type Gap struct {
	From time.Time `json:"from"`
	To   time.Time `json:"to"`
}

// Problem is something that an operator should fix.
type Problem struct {
	Code   string `json:"code"`
	Source string `json:"source,omitempty"` // empty if the problem affects all sources
	// Message contains no path, no name of a topic and no text of another server.
	Message string `json:"message"`
	// Detail is the underlying error. Only admins get it.
	Detail string `json:"detail,omitempty"`
	Next   string `json:"next"`
}

// The codes of problems.
const (
	DiskFull     = "diskFull"
	Failing      = "failing"
	NotShared    = "notShared"
	NoRecorder   = "noRecorder"
	DamagedFile  = "damagedFile"
	MissingTopic = "missingTopic"
	SetAside     = "setAside"
)

// Waits reports whether the problem keeps records from being copied to the history.
func (p *Problem) Waits() bool {
	return p.Code != DamagedFile && p.Code != MissingTopic && p.Code != SetAside
}
