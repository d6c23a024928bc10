package protect

import (
	"fmt"
	"strings"
)

// Writer is a part of the hub's setup that writes tags at a device's request or from a device's data.
type Writer struct {
	// What names the writer, such as "the action sink fans".
	What string
	// Tags are the tags that it can write.
	Tags Tags
	// Advice says how to keep devices from choosing their group.
	Advice string
}

// Warnings returns a sentence for each writer that can write one of the tags.
func (t Tags) Warnings(writers ...Writer) (warnings []string) {
	const maxNamed = 5
	for _, w := range writers {
		var written Tags
		for _, path := range w.Tags {
			written = written.With(t.Overlapping(path))
		}
		var names []string
		for _, path := range written[:min(len(written), maxNamed)] {
			names = append(names, Name(path))
		}
		if names != nil {
			warnings = append(warnings, fmt.Sprintf("%s can write %s, which a device group depends on, so a device may be able to choose who sees it; %s", w.What, strings.Join(names, " and "), w.Advice))
		}
	}
	return warnings
}
