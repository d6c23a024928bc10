package draft

import (
	"fmt"
	"reflect"
	"slices"
	"strings"
	"unicode/utf8"

	"github.com/gemello/gemello/features/devicetypes/definition"
	"github.com/gemello/gemello/features/devicetypes/driver"
	"github.com/gemello/gemello/features/devicetypes/typefile"
	"github.com/gemello/gemello/internal/printable"
	"github.com/gemello/gemello/sql"
)

// maxListed limits the names in one note.
const maxListed = 20

// Draft is a type that its user should review.
type Draft struct {
	Type *driver.Type `json:"-"`
	YAML string       `json:"yaml"`
	// Notes say what the type leaves out, and what is a guess.
	Notes []string `json:"notes"`
}

// Builder collects the fields and drivers of a draft.
//
// A field without a select reads the member of its name. So a driver whose messages have a member that is
// named like another driver's field would feed that field. [Builder.Finish] selects NULL in such places.
type Builder struct {
	Type    definition.Type
	drivers []*Driver
	notes   []*note
}

type note struct {
	text  string
	names []string
	more  int
}

// Driver is a driver of a draft.
type Driver struct {
	definition.Driver
	members map[string]bool   // of its messages, in lower case
	reads   map[string]string // expressions by field
}

// Note adds a note. Notes with the same text become one note that lists all their names.
func (b *Builder) Note(text string, names ...string) {
	i := slices.IndexFunc(b.notes, func(n *note) bool { return n.text == text })
	if i < 0 {
		i, b.notes = len(b.notes), append(b.notes, &note{text: text})
	}
	for _, name := range names {
		switch n, name := b.notes[i], Clip(name, 2*definition.MaxText); {
		case slices.Contains(n.names, name):
		case len(n.names) < maxListed:
			n.names = append(n.names, name)
		default:
			n.more++
		}
	}
}

// Clip returns at most limit bytes of a text, without hidden characters and surrounding spaces.
func Clip(text string, limit int) string {
	text = strings.ToValidUTF8(text[:min(len(text), limit)], "")
	return strings.TrimSpace(strings.Map(func(r rune) rune {
		if printable.Hides(r) {
			return ' '
		}
		return r
	}, text))
}

// Usable reports whether a draft can name a member in SQL and in YAML.
func Usable(name string) bool {
	return name != "" && len(name) <= definition.MaxText && utf8.ValidString(name) && !strings.ContainsFunc(name, printable.Hides)
}

// AddField adds a field under its name or a similar one, and returns that name. It returns "" if the type is full.
func (b *Builder) AddField(f definition.Field) string {
	wanted := f.Name
	if len(b.Type.Fields) == definition.MaxFields {
		b.Note(fmt.Sprintf("left out, because a type has at most %d fields", definition.MaxFields), wanted)
		return ""
	}
	base := Clip(wanted, definition.MaxText-len("_256"))
	if base == "" || sql.IsBuiltin(base) {
		base = "payload_" + base
	}
	f.Name = base
	for n := 2; b.Type.Field(f.Name) != nil; n++ {
		f.Name = fmt.Sprintf("%s_%d", base, n)
	}
	if f.Name != wanted {
		b.Note("renamed, because a built-in column or another field has the name, or the name is not allowed", wanted+" to "+f.Name)
	}
	f.Label, f.Unit = Clip(f.Label, definition.MaxText), Clip(f.Unit, definition.MaxText)
	b.Type.Fields = append(b.Type.Fields, f)
	return f.Name
}

// AddDriver appends a driver. The caller keeps the limit of definition.MaxDrivers.
func (b *Builder) AddDriver(settings definition.Driver) *Driver {
	d := &Driver{settings, map[string]bool{}, map[string]string{}}
	b.drivers = append(b.drivers, d)
	return d
}

// Has records that the driver's messages have a member.
func (d *Driver) Has(member string) { d.members[strings.ToLower(member)] = true }

// Read takes a field from an expression.
func (d *Driver) Read(field, expression string) { d.reads[field] = expression }

// Finish compiles and formats the draft.
func (b *Builder) Finish() (*Draft, error) {
	t := b.Type
	for _, d := range b.drivers {
		d.Select = map[string]string{}
		for _, name := range t.FieldNames() {
			if expression, ok := d.reads[name]; ok && expression != Member(name) {
				d.Select[name] = expression
			} else if !ok && d.members[strings.ToLower(name)] {
				d.Select[name] = "NULL"
			}
		}
		if len(d.Select) == 0 {
			d.Select = nil
		}
		t.Drivers = append(t.Drivers, d.Driver)
	}
	if len(t.Drivers) == 1 && reflect.ValueOf(t.Drivers[0]).IsZero() {
		t.Drivers = nil
	}
	compiled, err := driver.Build(&t, nil) // a draft has no decoder to load
	if err != nil {
		return nil, err
	}
	text, err := typefile.Format(&t)
	if err != nil {
		return nil, err
	}
	return &Draft{compiled, string(text), b.Notes()}, nil
}

// Notes returns the notes so far.
func (b *Builder) Notes() []string {
	lines := []string{}
	for _, n := range b.notes {
		line := n.text
		if len(n.names) > 0 {
			line += ": " + strings.Join(n.names, ", ")
		}
		if n.more > 0 {
			line += fmt.Sprintf(" and %d more", n.more)
		}
		lines = append(lines, line)
	}
	return lines
}
