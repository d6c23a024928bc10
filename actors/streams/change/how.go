package change

import (
	"time"

	"github.com/gemello/gemello/windows"
)

// How says where new pipelines start, and what becomes of changed ones. The zero value starts a new
// pipeline at the present, and switches a changed one without a gap.
type How struct {
	// FromStart starts a pipeline with the oldest records in the log. From starts it so that its first
	// rows have that time.
	FromStart bool
	From      time.Time
	// Restart drops the open windows of changed queries. With a start in the past, it starts a
	// pipeline again that exists.
	Restart bool
	// NewRules gives a pipeline the newest SQL rules even if its query is unchanged.
	NewRules bool
	// Imported has the times of the imported readings of devices, which a start in the past cannot read.
	Imported []windows.Span

	// lenient makes an edit a restart if it is not possible otherwise.
	lenient bool
	// replaces, unless it is nil, is the value that the pipeline's setting must still have.
	replaces []byte
	// rules has the versions of the SQL rules that the definitions have asked for, by name.
	rules map[string]windows.Rules
}

func (h *How) backfills() bool { return h.FromStart || !h.From.IsZero() }
