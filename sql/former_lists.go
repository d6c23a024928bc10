package sql

import "github.com/gemello/gemello/windows"

// This file reads the entries of ordered lists that earlier releases have stored. Their keys differ in two ways:
//
//   - Up to 0.2, a number in quotes or a time stayed text.
//   - Up to 0.4, a descending key had no [windows.Tier].
//
// Each key shows by itself whether it needs converting, so a list may mix all encodings.

// reorder converts the keys of a stored entry, and reports whether any has changed.
func reorder(entry []windows.Value, orders []listOrder) (changed bool) {
	for i, o := range orders[:min(len(orders), len(entry))] {
		if v, isFormer := o.formerValue(&entry[i]); isFormer {
			entry[i], changed = o.key(v, &scratch{}), true
		}
	}
	return changed
}

// formerValue returns the value of a key that has a former encoding, and false for any other key.
func (o listOrder) formerValue(key *windows.Value) (_ windows.Value, isFormer bool) {
	switch {
	case key.Kind() != windows.String || key.Str() == "": // an ascending key, which was always the value itself
		return windows.Value{}, false
	case !o.desc && o.asText: // it still stays text
		return windows.Value{}, false
	case !o.desc:
		v := windows.Ordering(key)
		return v, v.Kind() != windows.String
	case windows.IsTier(key.Str()[0]):
		return windows.Value{}, false
	}

	values, err := windows.DecodeTuple(flipped([]byte(key.Str())), nil)
	if err != nil {
		return windows.Value{}, false
	}
	return values[0], true
}
