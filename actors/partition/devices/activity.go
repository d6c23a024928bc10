package devices

import (
	"strings"

	"github.com/gemello/gemello/actors/partition"
	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/windows"
)

const (
	// activityStep is by how much telemetry moves a device's last activity at
	// least: it costs a write of the document, which a message does not.
	activityStep = windows.Minute
	// maxActivity bounds the entities whose summaries are cached.
	maxActivity = 1 << 16
)

// activity caches what telemetry needs of documents, by their keys, so that most
// messages need not read one. What it holds is not observable.
type activity map[string]summary

// summary is what telemetry needs of the document of a device or module.
type summary struct {
	exists, disabled bool
	generation       string
	last             windows.Tick // last activity
}

// summaryOf returns the summary of a document. It does not keep the key.
func (d *Core) summaryOf(key string) (summary, error) {
	if s, ok := d.active[key]; ok {
		return s, nil
	}
	doc, err := d.cache.find(key)
	if err != nil {
		return summary{}, err
	}
	var s summary
	if doc != nil {
		s = summary{
			exists: true, disabled: doc.Identity.Status == device.Disabled,
			generation: strings.Clone(doc.Identity.GenerationID), last: windows.TickOf(doc.Presence.LastActivity),
		}
	}
	if len(d.active) >= maxActivity {
		clear(d.active)
	}
	d.active[strings.Clone(key)] = s
	return s, nil
}

// noteActivity lets the last activity of a device or module follow its telemetry, and
// returns the sender's summary.
func (d *Core) noteActivity(r *partition.Record, from *origin) (summary, error) {
	key := from.Key()
	s, err := d.summaryOf(key)
	if err != nil || !s.exists || r.Arrival-s.last < activityStep || from.generation != "" && from.generation != s.generation {
		return s, err
	}
	key = strings.Clone(key)
	doc, err := d.cache.get(key)
	if err != nil {
		return s, err
	}
	n := *doc
	n.Presence.LastActivity = r.Arrival.Time()
	d.put(key, &n)
	s.last = r.Arrival
	d.active[key] = s
	return s, nil
}
