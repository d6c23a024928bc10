package actor

import (
	"github.com/gemello/gemello/windows"
	"github.com/gemello/gemello/windows/stage"
)

// NewestWaiting returns the time of the last row that waits for the watermark, or Unset. It reads all those rows.
func (s *Stage) NewestWaiting() windows.Tick {
	newest := windows.Unset
	s.waiting.Each(func(_ int, row *stage.Row) bool {
		newest = max(newest, row.Time)
		return true
	})
	return newest
}

// WaitsUpTo reports whether a row at or before a time waits for the watermark.
func (s *Stage) WaitsUpTo(t windows.Tick) bool { return s.waiting.Oldest() <= t }
