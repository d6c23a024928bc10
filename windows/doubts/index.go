package doubts

import "github.com/gemello/gemello/windows"

// Index says quickly which windows a [Set] has, whatever their doubts. The zero value is empty.
type Index struct {
	devices  []string // sorted
	byDevice map[string]windows.Spans
	anyone   windows.Spans // of all entries
}

// Index returns the index of the set.
func (s Set) Index() Index {
	if len(s) == 0 {
		return Index{}
	}

	listed := map[string][]windows.Span{}
	var all []windows.Span
	for _, e := range s {
		listed[e.Device] = append(listed[e.Device], e.Ends)
		all = append(all, e.Ends)
	}

	x := Index{devices: s.Devices(), byDevice: map[string]windows.Spans{}, anyone: windows.SpansOf(all...)}
	for device, spans := range listed {
		x.byDevice[device] = windows.SpansOf(spans...)
	}
	return x
}

// of returns the ends that the set has for a device. For "", they are the ends that it has for all devices.
func (x *Index) of(device string) windows.Spans {
	if own := x.byDevice[device]; device != "" && own != nil {
		return x.byDevice[""].With(own...)
	}
	return x.byDevice[""]
}

// Overlaps reports whether the set has any of some ends for a device. "" stands for a row of several devices.
func (x *Index) Overlaps(device string, ends windows.Span) bool {
	if device == "" {
		return x.anyone.Overlaps(ends)
	}
	return x.byDevice[""].Overlaps(ends) || x.byDevice[device].Overlaps(ends)
}
