package twinpath

import (
	"bytes"
	"strconv"

	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/sql/jsontext"
	"github.com/gemello/gemello/sql/syntax"
	"github.com/gemello/gemello/windows"
)

// IsDated reports whether a path is that of a $tags column. The value at such a path is a timeline: an array with
// an element for each period, oldest first. The element has the period's beginning in Unix milliseconds, and then
// the value, unless the value is unknown. For example: [[0,"A"],[1767312000000,"B"]].
func IsDated(path []string) bool { return len(path) > 0 && path[0] == syntax.TagsText }

// Timeline returns the value at the path of a $tags column.
func Timeline(tags device.PastTags, path []string) windows.Value {
	v, _ := jsontext.Parse(appendTimeline(nil, tags, path[1:])) // a twin is valid JSON
	return v
}

func appendTimeline(dst []byte, tags device.PastTags, names []string) []byte {
	var wanted []string
	if len(names) > 0 {
		wanted = names[:1]
	}

	var value, previous []byte
	for i, period := range tags.Periods(wanted) {
		value = value[:0]
		if !period.Unknown {
			value = appendTag(append(value, ','), period.Tags.Members(), names)
		}

		switch {
		case i == 0:
			dst = append(dst, '[')
		case bytes.Equal(value, previous): // another member of the tag has changed
			continue
		default:
			dst = append(dst, ',')
		}

		dst = append(append(strconv.AppendInt(append(dst, '['), period.From, 10), value...), ']')
		previous = append(previous[:0], value...)
	}
	return append(dst, ']')
}

func appendTag(dst []byte, tags device.View, names []string) []byte {
	for _, name := range names {
		tags, _ = tags.Member(name, true)
	}
	return tags.AppendJSON(dst)
}
