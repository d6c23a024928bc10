package sql

import (
	"slices"
	"strings"

	"github.com/gemello/gemello/sql/syntax"
	"github.com/gemello/gemello/windows"
)

// The twin of a message's sender is the column $twin. The compiler treats its members like those
// of the payload, so they pass through steps and have slots in the Scanner. Only their values come
// from elsewhere: the caller looks up the Scanner's TwinPaths and puts them into the Envelope.

const twinSections = "$twin.tags, $twin.properties.desired or $twin.properties.reported"

func isTwin(path []string) bool { return len(path) > 0 && syntax.IsTwinColumn(path[0]) }

// twinField checks a twin column, and spells its section in lower case.
func (c *compiler) twinField(x *syntax.ColumnRef, path []string) (field, error) {
	switch name := syntax.QuoteName(path[0]); {
	case !c.devices:
		return field{}, syntax.ErrorAt(x.Pos, "", "%s is only available in a query that reads FROM devices; to read a payload field of that name, write [%[1]s]", name)
	case c.o.Messages:
		return field{}, syntax.ErrorAt(x.Pos, "", "%s is not available in a pipeline module; join reference data instead", name)
	case isTags(path):
		return c.tagsField(x, path)
	}
	path = slices.Clone(path)
	section := func(i int, names ...string) bool {
		if i >= len(path) {
			return true
		}
		path[i] = strings.ToLower(path[i])
		return slices.Contains(names, path[i])
	}
	written := syntax.PathText(path)
	if !section(1, "tags", "properties") || len(path) > 1 && path[1] == "properties" && !section(2, "desired", "reported") {
		return field{}, syntax.ErrorAt(x.Pos, "a member of "+twinSections, "the twin has no %s", syntax.Clip(strings.TrimPrefix(written, syntax.TwinText+".")))
	}
	return field{path: path}, nil
}

// hintAtTwin warns about a payload field that is named like a part of the twin, because device
// queries write twin paths without $twin.
func (c *compiler) hintAtTwin(x *syntax.ColumnRef, f field) {
	if !c.devices || c.bound || len(f.path) < 2 {
		return
	}

	// The word payload, perhaps after an alias, shows that the author means the payload.
	if syntax.EqualNames(x.Path[0], "payload") || (len(x.Path) > 1 && syntax.EqualNames(x.Path[1], "payload")) {
		return
	}

	first, second := strings.ToLower(f.path[0]), strings.ToLower(f.path[1])
	isTag := first == "tags"
	isProperty := first == "properties" && (second == "desired" || second == "reported")
	if !isTag && !isProperty {
		return
	}

	text := syntax.PathText(f.path)
	if !slices.ContainsFunc(f.path, func(name string) bool { return syntax.NameLength(name) < len(name) }) {
		text = strings.Join(f.path, ".") // after a dot, a keyword needs no brackets
	}
	text = syntax.ClipTo(text, 80)

	twin := syntax.TwinText + "." + text
	if isTag && !c.isExpression {
		twin = syntax.TagsText + text[len("tags"):]
	}

	w := syntax.WarningAt(x.Pos, text+" reads the message's payload, not the device twin; write "+twin+" for the twin, or payload."+text+" if you mean the payload")
	w.SuggestsTwinTag = isTag
	c.addWarning(w)
}

// ReadsTwin reports whether the query itself has a $twin or $tags column.
func (q *Query) ReadsTwin() bool {
	return slices.ContainsFunc(q.fields, func(f field) bool { return isTwin(f.path) })
}

// TimeReadsTwin reports whether TIMESTAMP BY may depend on a $twin column.
func (q *Query) TimeReadsTwin() bool { return q.timeReadsTwin }

// Tags returns the tags that queries and their steps read, each as the names below tags. An empty path
// stands for all tags. Besides $twin, the field tags of a topic with twins counts, and so does a whole record
// of the twins topic. A whole record of the events topic does not count, because most events are messages.
func Tags(queries ...*Query) (tags [][]string) {
	for _, leaf := range Leaves(queries) {
		for _, f := range leaf.fields {
			path := f.path
			switch {
			case isTags(path):
				path = append([]string{"tags"}, path[1:]...)
			case isTwin(path):
				path = path[1:]
			case len(path) > 0 && CarriesTwins(leaf.Source):
			case f.builtin == noBuiltin && (strings.HasSuffix(leaf.Source, ".twins") || leaf.Source == syntax.TwinsSource):
			default:
				continue
			}
			if len(path) == 0 || syntax.EqualNames(path[0], "tags") {
				tags = append(tags, path[min(1, len(path)):])
			}
		}
	}
	return tags
}

// CarriesTwins reports whether a topic is named like those to which a hub writes twins and their changes.
func CarriesTwins(topic string) bool {
	return strings.HasSuffix(topic, ".twins") || strings.HasSuffix(topic, ".events")
}

// ReadsEnrichments reports whether the query itself reads the application properties of the
// messages of devices, which include the hub's message enrichments.
func (q *Query) ReadsEnrichments() bool { return q.FromDevices && q.readsProperties }

// twinSlot is a twin column of a Scanner.
type twinSlot struct {
	slot int32
	path []string // without syntax.TwinColumn
}

// SetTwin replaces the values of [Envelope.Twin] for the record that was scanned last.
func (s *Scanner) SetTwin(columns []windows.Value) {
	for i := range columns {
		s.values[s.twins[i].slot] = columns[i]
	}
}

// TwinPaths returns the paths of the twin columns that the scanner's queries read, such as tags and
// site. The sections are in lower case. An empty path stands for the whole twin. The path of a
// $tags column begins with [syntax.TagsText], and its value must be a timeline: see package twinpath.
func (s *Scanner) TwinPaths() [][]string {
	paths := make([][]string, len(s.twins))
	for i := range s.twins {
		paths[i] = s.twins[i].path
	}
	return paths
}
