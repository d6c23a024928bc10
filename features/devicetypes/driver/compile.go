package driver

import (
	"errors"
	"slices"
	"strings"

	"github.com/gemello/gemello/actors/partition/twins"
	"github.com/gemello/gemello/device/group/protect"
	"github.com/gemello/gemello/device/query"
	"github.com/gemello/gemello/features/devicetypes/definition"
	"github.com/gemello/gemello/features/devicetypes/unwrap"
	"github.com/gemello/gemello/internal/duration"
	"github.com/gemello/gemello/sql"
	"github.com/gemello/gemello/sql/jsontext"
	"github.com/gemello/gemello/sql/payload"
	"github.com/gemello/gemello/sql/syntax"
	"github.com/gemello/gemello/windows"
	"github.com/gemello/gemello/windows/timezone"
)

// Type is a compiled device type. It is immutable.
type Type struct {
	*definition.Type
	// Selector is the compiled condition Devices.
	Selector *query.Query
	// TwinPaths are the twin columns that the drivers read: see [Message.Twin].
	TwinPaths [][]string
	// Warnings describe expressions that are valid but probably mistakes.
	Warnings []string

	drivers []*compiled
	writers []writer // by driver
	// conditions has the drivers' conditions. Only the last driver can be without one.
	conditions  expressions
	whenPayload bool     // a condition reads the payload
	takesFrames bool     // some driver takes the frames of uplinks
	keys        [][]byte // of each field, the JSON up to its value
	// plain takes a JSON message that no driver can read. It has no values, and only hides the members
	// that are named like fields, because their units are unknown.
	plain *compiled
}

// expressions are evaluated on one scan of an event.
type expressions struct {
	list     []*sql.Expression
	from, to int // their part of Type.TwinPaths
}

func (x *expressions) queries() (queries []*sql.Query) {
	for _, e := range x.list {
		queries = append(queries, e.Query)
	}
	return queries
}

// compiled is one driver.
type compiled struct {
	*definition.Driver
	format      payload.Format
	zone        *timezone.Zone
	hasTime     bool
	maxAge      windows.Tick // 0: any age
	takesFrames bool
	mayUnwrap   bool            // the decoder may be written for messages that only resemble uplinks
	reads       map[string]bool // the members that the sources read, in lower case
	// Expressions and pairs can read the topic, and each keeps present values.
	readsTopic, namesByTopic bool
	present                  *unwrap.Present
	// sources has one element for each field, and a last one for the time.
	sources []source
	// members says what to do with the members of an event, by their names in lower case.
	members map[string]*member
	expressions
}

// source says where a value comes from. The zero source has no value.
type source struct {
	member     string   // the name of a member, which needs no scan
	expression int      // 1 + the index in compiled.list, or 0
	reads      []string // the members, in lower case
	inputs
}

type member struct {
	hidden  bool  // a field has the name
	sources []int // that read the member
}

// Compile compiles a normalized type. It does not load decoders. An error is a [*definition.Error].
func Compile(d *definition.Type) (*Type, error) {
	t := &Type{Type: d}
	var err error
	if t.Selector, err = twins.ParseSelector(d.Devices); err != nil {
		return nil, &definition.Error{Path: []string{"devices"}, Err: err}
	}
	t.plain = t.newDriver()
	for i := range d.Fields {
		t.keys = append(t.keys, append(jsontext.AppendString(nil, []byte(d.Fields[i].Name)), ':'))
	}
	drivers := d.Drivers
	if len(drivers) == 0 {
		drivers = []definition.Driver{{}}
	}
	for i := range drivers {
		if err := t.addDriver(i, &drivers[i]); err != nil {
			return nil, err
		}
	}
	t.addTwinPaths(&t.conditions)
	if err := t.addWriters(); err != nil {
		return nil, err
	}
	return t, nil
}

func (t *Type) newDriver() *compiled {
	c := &compiled{sources: make([]source, len(t.Fields)+1), members: map[string]*member{}, reads: map[string]bool{}}
	for i := range t.Fields {
		c.members[strings.ToLower(t.Fields[i].Name)] = &member{hidden: true}
	}
	return c
}

func (t *Type) addDriver(i int, d *definition.Driver) error {
	c, settings := t.newDriver(), d.Payload()
	c.Driver = d
	if c.format, c.hasTime = payload.NewFormat(settings), d.Time != "" && !d.IsSenML(); c.format.Err() != nil {
		key := "proto"
		if d.Schema != "" {
			key = "schema"
		}
		return &definition.Error{Path: definition.InDriver(i, key), Err: c.format.Err()}
	}
	t.chooseInput(i, c)
	age, _ := duration.Parse(d.MaxAge) // 0 after an error
	c.maxAge = windows.TickOfMillis(age.Milliseconds())
	if d.MaxAge != "" && c.maxAge == 0 {
		return definition.Invalid(definition.InDriver(i, "max_age"), "invalid value %.40q; expected a duration above 0, such as 12h or 30d", d.MaxAge)
	}
	if d.Zone != "" {
		zone, ok := timezone.Find(d.Zone)
		if !ok {
			return definition.Invalid(definition.InDriver(i, "zone"), "unknown time zone %.60q; use a name such as Europe/Rome, or an offset such as +01:00", d.Zone)
		}
		c.zone = &zone
	}
	if d.When != "" {
		x, err := t.compile(d.When, sql.AsCondition, definition.InDriver(i, "when"))
		if err != nil {
			return err
		}
		t.conditions.list = append(t.conditions.list, x)
		t.whenPayload = t.whenPayload || x.Query.ReadsMember("")
	}
	for n := range t.Fields {
		name := t.Fields[n].Name
		if text, ok := d.Select[name]; !ok {
			if c.takeMember(n, name); strings.Contains(name, ".") && d.Pairs == nil {
				t.Warnings = append(t.Warnings, definition.Invalid(definition.InDriver(i), "the field %s reads a member with a dot in its name; for a nested member, add it to 'select'", name).Error())
			}
		} else if err := t.takeExpression(c, n, text, definition.InDriver(i, "select", name)); err != nil {
			return err
		}
	}
	if d.IsSenML() {
		c.takeMember(len(t.Fields), "bt")
	} else if c.hasTime {
		if err := t.takeExpression(c, len(t.Fields), d.Time, definition.InDriver(i, "time")); err != nil {
			return err
		}
	}
	t.addUnwrapping(c)
	t.addTwinPaths(&c.expressions)
	t.drivers = append(t.drivers, c)
	return nil
}

func (c *compiled) takeMember(source int, name string) {
	c.sources[source].member = name
	key := strings.ToLower(name)
	c.reads[key] = true
	c.sources[source].reads = append(c.sources[source].reads, key)
	if c.members[key] == nil {
		c.members[key] = &member{}
	}
	c.members[key].sources = append(c.members[key].sources, source)
}

func (t *Type) takeExpression(c *compiled, source int, text string, path []string) error {
	role, isTime := sql.AsReading, source == len(t.Fields)
	if !isTime && (t.Fields[source].Kind == definition.Number || t.Fields[source].Kind == definition.Integer) {
		role = sql.AsQuantity
	}
	x, err := t.compile(text, role, path)
	if err != nil {
		return err
	}
	if isTime && c.zone != nil && x.Query.OutputColumns()[0].Kind == windows.Datetime {
		return definition.Invalid(path, "the expression gives a datetime, to which 'zone' does not apply; remove 'zone', and convert a local time with AT TIME ZONE")
	}
	for _, operand := range x.Operands() {
		first, _, _ := strings.Cut(strings.ToLower(operand.Text), ".")
		c.reads[first] = true
		c.sources[source].reads = append(c.sources[source].reads, first, strings.ToLower(operand.Text))
	}

	readsTopic := slices.Contains(c.sources[source].reads, definition.TopicName)
	c.readsTopic = c.readsTopic || readsTopic
	if name := x.Member(); name != "" && !readsTopic {
		c.takeMember(source, name)
	} else {
		c.list = append(c.list, x)
		c.sources[source].expression, c.sources[source].inputs = len(c.list), inputsOf(x)
	}
	return nil
}

func (t *Type) compile(text string, role sql.Role, path []string) (*sql.Expression, error) {
	x, err := sql.CompileExpression(text, sql.DevicesSource, role)
	if e, ok := errors.AsType[*syntax.Error](err); ok && e.Expected != "" {
		return nil, definition.Invalid(path, "%s; expected %s", e.Msg, e.Expected)
	} else if ok {
		return nil, definition.Invalid(path, "%s", e.Msg)
	} else if err != nil {
		return nil, &definition.Error{Path: path, Err: err}
	}
	for _, w := range x.Query.Warnings {
		t.Warnings = append(t.Warnings, definition.Invalid(path, "%s", w.Message).Error())
	}
	return x, nil
}

func (t *Type) addTwinPaths(x *expressions) {
	x.from = len(t.TwinPaths)
	t.TwinPaths = append(t.TwinPaths, sql.NewScanner(x.queries()...).TwinPaths()...)
	x.to = len(t.TwinPaths)
}

// DriverCount returns the number of drivers. A type that lists none has one driver for JSON.
func (t *Type) DriverCount() int { return len(t.drivers) }

// ReadsMember reports whether a driver takes a field or the time from a member of the payload.
func (t *Type) ReadsMember(name string) bool {
	return slices.ContainsFunc(t.drivers, func(c *compiled) bool { return c.reads[strings.ToLower(name)] })
}

// Tags returns the tags that decide how messages are read.
func (t *Type) Tags() protect.Tags {
	tags := t.Selector.Tags()
	for _, path := range t.TwinPaths {
		if len(path) == 0 || path[0] == "tags" {
			tags = append(tags, slices.Clone(path[min(1, len(path)):]))
		}
	}
	return tags
}

// Build normalizes and compiles a type that a user has just written, and calls load for each JavaScript
// decoder. An error is a [*definition.Error].
func Build(d *definition.Type, load func(*sql.UserFunction) error) (*Type, error) {
	if err := d.Normalize(); err != nil {
		return nil, err
	}
	for i := range d.Drivers {
		if code := d.Drivers[i].Decoder; code != "" {
			if err := load(sql.NewDecoder(string(code))); err != nil {
				return nil, definition.Invalid(definition.InDriver(i, "decoder"), "cannot load the decoder: %w", err)
			}
		}
	}
	return Compile(d)
}
