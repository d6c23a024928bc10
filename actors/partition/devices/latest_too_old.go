package devices

import (
	"strings"

	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/device/latest"
	"github.com/gemello/gemello/windows"
)

// maxTooOld limits the senders whose old readings a core counts by name. At the limit, all counts start
// again. The counts are statistics: they are not stored, and no state depends on them.
const maxTooOld = 2048

// countTooOld counts the readings of the last merge that were older than their sender's latest values.
func (m *latestMerger) countTooOld(key string, arrival windows.Tick) {
	n := int64(m.TooOld())
	if n == 0 {
		return
	}
	m.figures.TooOld += n
	old := m.tooOld[key]
	if old == nil {
		if m.tooOld == nil || len(m.tooOld) == maxTooOld {
			m.tooOld = map[string]*latest.TooOld{}
		}
		old = &latest.TooOld{First: arrival.Time()}
		m.tooOld[strings.Clone(key)] = old
	}
	old.Count += n
	old.Last = arrival.Time()
}

// TooOld returns the counts of the readings that were too old for the latest values, by device.Ref.String.
func (d *Core) TooOld() map[string]latest.TooOld {
	all := make(map[string]latest.TooOld, len(d.merger.tooOld))
	for key, old := range d.merger.tooOld {
		all[device.ParseKey(key).String()] = *old
	}
	return all
}
