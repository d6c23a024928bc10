package definition

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"math"
	"regexp"
	"slices"
	"strings"
	"time"

	"github.com/gemello/gemello/internal/duration"
	"github.com/gemello/gemello/internal/printable"
	"github.com/gemello/gemello/internal/spelling"
	"github.com/gemello/gemello/sql"
	"github.com/gemello/gemello/sql/pipeline"
)

// The limits of a type.
const (
	MaxFields  = 256
	MaxDrivers = 32
	// MaxBytes limits a type as JSON, with its decoders and .proto files.
	MaxBytes = 512 << 10
	// MaxText limits the name, label and unit of a field, in bytes.
	MaxText = 128
	// maxExpression limits a condition, an expression, a description and the payload of a write.
	maxExpression = 4 << 10
)

var validName = regexp.MustCompile(`^[A-Za-z0-9][A-Za-z0-9_-]{0,63}$`)

// CheckName returns an error unless a text can be the name of a type.
func CheckName(name string) error {
	if !validName.MatchString(name) {
		return fmt.Errorf("%.70q cannot be the name of a type; use 1 to 64 letters, digits, hyphens and underscores", name)
	}
	return nil
}

// Normalize checks a type and removes differences that mean nothing. An error is an [*Error].
func (t *Type) Normalize() error {
	t.Devices = strings.TrimSpace(t.Devices)
	switch err := CheckName(t.Name); {
	case err != nil:
		return &Error{[]string{"name"}, err}
	case t.Devices == "":
		return Invalid([]string{"devices"}, "a type needs a condition that selects its devices, such as \"tags.model = 'th-200'\"")
	case len(t.Devices) > maxExpression:
		return Invalid([]string{"devices"}, "the condition is longer than %d bytes; select the devices by a tag", maxExpression)
	case len(t.Description) > maxExpression:
		return Invalid([]string{"description"}, "the text is longer than %d bytes", maxExpression)
	case len(t.Fields) == 0 || len(t.Fields) > MaxFields:
		return Invalid([]string{"fields"}, "a type needs 1 to %d fields, such as 'temperature: {type: number}'", MaxFields)
	case len(t.Drivers) > MaxDrivers:
		return Invalid([]string{"drivers"}, "a type can have at most %d drivers; split it into several types", MaxDrivers)
	}
	for i := range t.Fields {
		f := &t.Fields[i]
		if first := t.Field(f.Name); first != f {
			return Invalid([]string{"fields", f.Name}, "the type already has a field %s, and SQL ignores the case of names; rename one of them", first.Name)
		}
		if key, err := f.normalize(); err != nil {
			return &Error{slices.DeleteFunc([]string{"fields", f.Name, key}, func(s string) bool { return s == "" }), err}
		}
	}
	for i := range t.Drivers {
		if err := t.normalizeDriver(i); err != nil {
			return err
		}
	}
	return nil
}

// normalize returns the key of a mistake with the error.
func (f *Field) normalize() (key string, err error) {
	f.Kind, f.Write = Kind(strings.ToLower(string(f.Kind))), strings.TrimSpace(f.Write)
	switch {
	case f.Name == "" || len(f.Name) > MaxText || f.Name != strings.TrimSpace(f.Name) || strings.ContainsFunc(f.Name, printable.Hides):
		return "", fmt.Errorf("the name of a field needs 1 to %d visible characters", MaxText)
	case sql.IsBuiltin(f.Name):
		return "", fmt.Errorf("a field cannot have the name of a built-in column; choose another name, and select it as payload.[%s]", f.Name)
	case !slices.Contains([]Kind{Number, Integer, Boolean, Text, Point}, f.Kind):
		return "type", fmt.Errorf("%.40q is not a type; use number, integer, boolean, text or point", f.Kind)
	case len(f.Label) > MaxText:
		return "label", fmt.Errorf("the text is longer than %d bytes", MaxText)
	case len(f.Unit) > MaxText:
		return "unit", fmt.Errorf("the text is longer than %d bytes", MaxText)
	case f.Min != nil && f.Max != nil && *f.Min > *f.Max:
		return "min", fmt.Errorf("%g is greater than max, which is %g", *f.Min, *f.Max)
	}
	for i, limit := range []*float64{f.Min, f.Max} {
		switch key = []string{"min", "max"}[i]; {
		case limit == nil:
		case f.Kind != Number && f.Kind != Integer:
			return key, errors.New("only a number or an integer can have limits")
		case math.IsNaN(*limit) || math.IsInf(*limit, 0):
			return key, errors.New("the limit must be a finite number; leave it out if there is none")
		}
	}
	if age, _ := duration.Parse(f.StaleAfter); f.StaleAfter != "" && (age == 0 || age%time.Second != 0) {
		return "stale_after", fmt.Errorf("invalid value %.40q; expected a duration of whole seconds above 0, such as 15m or 2d", f.StaleAfter)
	}
	return f.checkWrite()
}

func (t *Type) normalizeDriver(i int) error {
	d := &t.Drivers[i]
	d.When, d.Time = strings.TrimSpace(d.When), strings.TrimSpace(d.Time)
	if d.Format == pipeline.Sparkplug {
		return Invalid(InDriver(i, "format"), "a driver reads each message alone, but Sparkplug needs earlier births; read it with a pipeline")
	}
	if err := d.normalizeUnwrapping(i); err != nil {
		return err
	}
	settings := d.Payload()
	if len(d.Decoder) > MaxBytes {
		return Invalid(InDriver(i, "decoder"), "the decoder is larger than %d KiB, the limit of a whole type; minify it", MaxBytes>>10)
	}
	// Some manufacturers' codecs exceed the limit of a pipeline, so only their beginning is validated.
	settings.Decoder = d.Decoder[:min(len(d.Decoder), pipeline.MaxSourceBytes)]
	if wrong := settings.Validate(); wrong != nil {
		return Invalid(InDriver(i, wrong.Key), "invalid value %.60q; expected %s", wrong.Value, wrong.Allowed)
	}
	switch {
	case i > 0 && t.Drivers[i-1].When == "":
		return Invalid(InDriver(i), "the driver can never be used, because driver %d has no condition; give that driver a 'when', or move it to the end", i)
	case d.Zone != "" && d.Time == "":
		return Invalid(InDriver(i, "zone"), "a zone applies only to the driver's time; add 'time', or remove 'zone'")
	case len(d.When) > maxExpression || len(d.Time) > maxExpression:
		return Invalid(InDriver(i), "'when' and 'time' can have at most %d bytes each", maxExpression)
	}
	for _, name := range slices.Sorted(maps.Keys(d.Select)) {
		path := InDriver(i, "select", name)
		if !slices.Contains(t.FieldNames(), name) {
			return Invalid(path, "the type has no such field%s", cmp.Or(spelling.DidYouMean(name, t.FieldNames()), "; add it to 'fields', or put an expression that contains a comma in quotes"))
		}
		if d.Select[name] = strings.TrimSpace(d.Select[name]); d.Select[name] == "" || len(d.Select[name]) > maxExpression {
			return Invalid(path, "expected a SQL expression of at most %d bytes; write \"NULL\" in quotes if this driver has no value for the field", maxExpression)
		}
	}
	return t.normalizeWrites(i)
}
