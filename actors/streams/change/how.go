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
	// Imported has the times of the imported readings of devices, which a start in the past cannot read.
	Imported []windows.Span

	// lenient makes an edit a restart if it is not possible otherwise.
	lenient bool
}

func (h *How) backfills() bool { return h.FromStart || !h.From.IsZero() }
