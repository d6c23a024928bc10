package rowid

import "bytes"

// A Coder writes or reads many labels. The rows of a window follow each other in a topic and differ only in their
// groups, so it remembers the rest of the last label. The zero value is ready to use.
type Coder struct {
	last   Label  // without its group
	window []byte // what [Label.AppendWindow] gives for last; empty at first
}

// Append is [Label.Append].
func (c *Coder) Append(dst []byte, l *Label, recordKey []byte) []byte {
	if len(c.window) == 0 || !l.hasWindowOf(&c.last) {
		c.remember(l, l.AppendWindow(c.window[:0]))
	}
	return l.appendGroup(append(dst, c.window...), recordKey)
}

// Parse is [Label.Parse].
func (c *Coder) Parse(l *Label, header, recordKey []byte) error {
	rest, isKnown := bytes.CutPrefix(header, c.window)
	field, hasField := bytes.CutPrefix(rest, []byte{separator})

	isWholeWindow := hasField || len(rest) == 0
	if isKnown && isWholeWindow && len(c.window) > 0 {
		group := l.Group
		*l = c.last
		l.Group = group
		return l.parseGroup(field, hasField, recordKey)
	}

	err := l.Parse(header, recordKey)
	if err == nil {
		c.remember(l, append(c.window[:0], windowOf(header)...))
	}
	return err
}

func (c *Coder) remember(l *Label, window []byte) {
	c.last, c.window = *l, window
	c.last.Group = nil
}

// windowOf returns a valid header without its group.
func windowOf(header []byte) []byte {
	const fields = 10

	seen := 0
	for i, c := range header {
		if c == separator {
			seen++
		}
		if seen == fields {
			return header[:i]
		}
	}
	return header
}

// hasWindowOf reports whether two labels differ at most in their groups.
func (l *Label) hasWindowOf(o *Label) bool {
	isSameWindow := l.Start == o.Start && l.End == o.End && l.Plain == o.Plain
	isSameOrigin := l.Writer == o.Writer && l.Branch == o.Branch && l.Shape == o.Shape
	hasSameFlags := [...]bool{l.Loose, l.Repaired, l.Withdrawn, l.Rewritten} == [...]bool{o.Loose, o.Repaired, o.Withdrawn, o.Rewritten}
	isSameVersion := l.Rank() == o.Rank() && hasSameFlags

	return isSameWindow && isSameOrigin && isSameVersion
}
