package outages

import (
	"encoding/json"
	"time"

	"github.com/gemello/gemello/actors/settings"
	"github.com/gemello/gemello/windows"
)

const (
	formatVersion = 1
	// maxPeriods is how many outages the hub remembers.
	maxPeriods = 200
)

// period is the stored form of an outage. Its times are Unix milliseconds.
type period struct {
	From int64 `json:"from"`
	To   int64 `json:"to"`
}

// record is the value of the setting [settings.Outages]. Its periods are sorted, and do not overlap.
type record struct {
	Version int      `json:"version"`
	Periods []period `json:"periods"`
}

// outage returns the times from one instant in Unix milliseconds to another. It includes both, so that an outage
// without a length counts too.
func outage(from, to int64) windows.Span {
	return windows.Between(windows.TickOfMillis(from), windows.TickOfMillis(to))
}

// decode returns no outages for a value that is missing or that this version cannot read.
func decode(value []byte) windows.Spans {
	var r record
	if json.Unmarshal(value, &r) != nil || r.Version != formatVersion {
		return nil
	}

	var all []windows.Span
	for _, p := range r.Periods {
		all = append(all, outage(p.From, p.To))
	}
	return windows.SpansOf(all...)
}

func encode(outages windows.Spans) []byte {
	r := record{Version: formatVersion}
	for _, o := range outages {
		r.Periods = append(r.Periods, period{From: o.FromMillis(), To: o.LastMillis()})
	}

	value, _ := json.Marshal(r) // numbers can always be encoded
	return value
}

// merge adds outages, and keeps the newest. It joins those that overlap, because several nodes note
// the same outage.
func merge(known windows.Spans, added ...windows.Span) windows.Spans {
	merged := known.With(added...)
	return merged[max(0, len(merged)-maxPeriods):]
}

// Restored returns the setting of a restored hub, which has missed all messages since its backup was taken.
// stored is the value in the backup, or nil.
func Restored(stored []byte, taken, now time.Time) settings.Entry {
	missed := outage(min(taken.UnixMilli(), now.UnixMilli()), now.UnixMilli())
	return settings.Entry{Key: settings.Outages, Value: encode(merge(decode(stored), missed))}
}
