package keyed

import "github.com/gemello/gemello/windows"

// The releases up to 0.6 stored the series of INCREASE without a [counter], under the format version that 0.7 uses
// with one. So only stage.Storage.FormerCounters tells the two layouts apart. A stage with that flag marks the groups
// that it writes, because its store has both layouts until each group has changed.
const convertedVersion = 2

// groupVersion returns the first byte of the groups that the stage writes.
func (h *Held) groupVersion() byte {
	if h.opt.Storage.FormerCounters {
		return convertedVersion
	}
	return formatVersion
}

// groupDecoder begins to read a stored group, and reports whether the group has the former layout.
func (h *Held) groupDecoder(b []byte) (_ *decoder, isFormer bool) {
	if len(b) > 0 && b[0] == convertedVersion {
		return &decoder{b: b[1:]}, false
	}
	return newDecoder(b), h.opt.Storage.FormerCounters
}

// formerCounter skips the recent readings that the former layout has for a largest step. It returns a counter that
// begins at the last reading, so that the step to the next reading counts.
func (d *decoder) formerCounter(rule *stepRule, last windows.Tick) *counter {
	if rule.largest > 0 {
		for range d.count() {
			d.time()
			d.reading()
		}
	}
	return &counter{since: last}
}
