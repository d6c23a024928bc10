package suggest

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/features/devicetypes/definition"
	"github.com/gemello/gemello/features/devicetypes/draft"
	"github.com/gemello/gemello/features/devicetypes/driver"
	"github.com/gemello/gemello/sql/pipeline"
)

// The limits of the values that a suggestion looks at.
const (
	maxLeaves  = 1000 // of one message
	maxMembers = 4 * definition.MaxFields
)

type suggester struct{ draft.Builder }

// Type returns a type with a name and a condition that reads some samples, which must have their arrival
// times. Its work grows with the number of samples, which the caller limits. An error wraps device.ErrArgument.
func Type(name, devices string, samples []driver.Sample) (*draft.Draft, error) {
	s := &suggester{}
	s.Type = definition.Type{Name: name, Devices: devices}
	forms := s.order(s.formsOf(samples))
	for _, f := range forms {
		f.driver = s.AddDriver(f.settings)
		if !f.settings.IsSenML() {
			s.findTime(f)
		}
	}
	s.addFields(s.columnsOf(forms))
	if len(s.Type.Fields) == 0 {
		return nil, fmt.Errorf("the recent messages have no value that can be a field%s%.0w", strings.Join(append([]string{""}, s.Notes()...), "; "), device.ErrArgument)
	}
	d, err := s.Finish()
	if err != nil {
		return nil, err
	}
	s.noteProblems(d.Type, forms)
	d.Notes = s.Notes()
	return d, nil
}

func (s *suggester) formsOf(samples []driver.Sample) (forms []*form) {
	unnamed := 0
	for i := range samples {
		m := &message{Sample: &samples[i]}
		body, _ := m.Payload() // a sample that cannot be decoded is empty, and gets a note
		f, events, reason := formOf(m.Sample, body)
		if f == nil {
			s.Note(reason, m.Device)
			continue
		}
		if n := slices.IndexFunc(forms, func(g *form) bool { return g.title == f.title }); n >= 0 {
			f = forms[n]
		} else if forms = append(forms, f); f.unnamed {
			s.Note("CSV without a header line has the names column1, column2 and so on; rename them in 'columns', 'fields' and 'time'")
			if unnamed++; unnamed > 1 { // the columns of two layouts need not mean the same
				f.prefix = fmt.Sprintf("csv%d", unnamed)
			}
		}
		room := maxLeaves
		for _, event := range events {
			leaves := leavesOf(event, room)
			if f.settings.Format == pipeline.Influx {
				markMeasurement(leaves, "measurement")
			} else if f.settings.Each == "metrics" || hasMember(leaves, "timestamp") { // Telegraf
				markMeasurement(leaves, "name")
			}
			if m.events, room = append(m.events, leaves), room-len(leaves); room < len(leaves) {
				break // the next event would be incomplete
			}
		}
		m.outer = leavesOf(body, maxTraits)
		f.messages = append(f.messages, m)
	}
	for _, f := range forms {
		if f.settings.IsSenML() && f.settings.Each == "" { // inherited members would look ambiguous
			separatePairs(f, "u")
			separatePairs(f, "bn")
		}
	}
	return forms
}

// columnsOf returns the members of some forms in the order of their first appearance, without the times.
func (s *suggester) columnsOf(forms []*form) (columns []*column) {
	byKey := map[string]*column{}
	for _, f := range forms {
		for _, m := range f.messages {
			for _, l := range slices.Concat(m.events...) {
				f.driver.Has(l.path[0])
				key := f.prefix + "\x00" + l.key()
				c := byKey[key]
				switch {
				case f.times[l.key()], f.settings.Pairs != nil && pairDetail.MatchString(l.title()):
					continue
				case !l.usable() || c == nil && len(columns) == maxMembers:
					s.Note("left out, because the name is not allowed or the messages have too many members", fmt.Sprintf("%.60q", l.title()))
					continue
				case c == nil:
					c = &column{leaf: l, prefix: f.prefix, topics: map[string]string{}}
					byKey[key], columns = c, append(columns, c)
				}
				if _, isNumber := numberOf(l.value); isNumber && c.changesTopic(m) {
					s.Note("a device sends these members on several topics; if the topics are different sensors, give each its own driver and fields", l.title())
				}
				if c.add(l.value); !slices.Contains(c.forms, f) {
					c.forms = append(c.forms, f)
				}
			}
		}
	}
	for _, c := range columns { // a member that is sometimes an object fits no field
		for n := 1; n < len(c.path); n++ {
			if parent := byKey[c.prefix+"\x00"+(&leaf{path: c.path[:n]}).key()]; parent != nil {
				parent.others++
			}
		}
	}
	return columns
}

func (s *suggester) addFields(columns []*column) {
	longitudeOf, paired := map[*column]*column{}, map[*column]bool{}
	for _, lat := range columns {
		if !lat.isCoordinate(90, "lat", "latitude") {
			continue
		}
		for _, lon := range columns {
			if lon.isCoordinate(180, "lon", "lng", "long", "longitude") && lon.fieldName(append(lon.parent(), "")...) == lat.fieldName(append(lat.parent(), "")...) {
				longitudeOf[lat], paired[lon] = lon, true
			}
		}
	}
	for _, c := range columns {
		kind, reason := c.kind()
		path, source := c.path, ""
		switch lon := longitudeOf[c]; {
		case paired[c]:
			continue
		case kind == "":
			s.Note(reason, c.title())
			continue
		case lon != nil:
			if path = c.parent(); len(path) == 0 {
				path = []string{"location"}
			}
			kind, source = definition.Point, "CreatePoint("+c.source(kind)+", "+lon.source(kind)+")"
		default:
			source = c.source(kind)
		}
		name := s.AddField(definition.Field{Name: c.fieldName(path...), Kind: kind})
		if name == "" {
			continue
		}
		if kind == definition.Text && c.numbers > 0 && !c.digits {
			s.Note("these fields are text, because they have both numbers and other values", name)
		}
		for _, f := range c.forms {
			f.driver.Read(name, source)
		}
	}
}

// noteProblems runs the draft on the messages that should have a driver.
func (s *suggester) noteProblems(t *driver.Type, forms []*form) {
	reader, seen := driver.NewReader(t), map[string]bool{}
	for i, f := range forms {
		for _, m := range f.messages {
			result, _ := reader.Try(m.Sample, m.Arrival, nil) // a sample with a broken twin has no driver
			if result.Driver != i+1 {
				s.Note("some of these messages get another driver than their own, so check the conditions", f.title)
			}
			for _, p := range result.Problems {
				if what := cmp.Or(p.Field, "a message"); !seen[what] {
					seen[what] = true
					s.Note("the type has problems with some of the recent messages", fmt.Sprintf("%s of %s (%s)", what, m.Device, p.Example))
				}
			}
		}
	}
}
