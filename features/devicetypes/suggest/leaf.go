package suggest

import (
	"slices"
	"strings"

	"github.com/gemello/gemello/features/devicetypes/definition"
	"github.com/gemello/gemello/features/devicetypes/draft"
	"github.com/gemello/gemello/features/devicetypes/driver"
	"github.com/gemello/gemello/sql/jsontext"
	"github.com/gemello/gemello/windows"
)

// maxDepth limits the path of a member. A deeper object stays one value, which no field can hold.
const maxDepth = 8

// leaf is a value in an event or a twin.
type leaf struct {
	path  []string
	value windows.Value
	// measurement is set for the fields of line protocol, whose names mean something else in each measurement.
	// measuredIn is the member that names the measurement.
	measurement, measuredIn string
}

// key identifies a member. SQL ignores the case of names.
func (l *leaf) key() string {
	return strings.ToLower(l.measurement + "\x00" + strings.Join(l.path, "\x00"))
}

func (l *leaf) name() string { return l.path[len(l.path)-1] }

func (l *leaf) title() string { return strings.Join(l.path, ".") }

func (l *leaf) usable() bool {
	return !slices.ContainsFunc(l.path, func(name string) bool { return !draft.Usable(name) })
}

// expression returns the SQL that reads the member.
func (l *leaf) expression() string {
	if l.measurement != "" {
		return "CASE WHEN " + l.measuredIn + " = " + draft.Quote(l.measurement) + " THEN " + draft.Member(l.path...) + " END"
	}
	return draft.Member(l.path...)
}

func isObject(text []byte) bool {
	return new(jsontext.MemberReader).Read(text, func(_, _, _ []byte) {}) == nil
}

// leavesOf returns the values in a JSON object, but at most limit. A GeoJSON point is one value.
func leavesOf(text []byte, limit int) (leaves []leaf) {
	var visit func(v windows.Value, path []string)
	visit = func(v windows.Value, path []string) {
		switch {
		case len(leaves) >= limit:
		case v.Kind() == windows.Record && len(path) < maxDepth && (path == nil || !isGeoJSON(v)):
			for _, f := range v.Record().Fields {
				visit(f.Value, append(slices.Clip(path), f.Name))
			}
		case path != nil:
			leaves = append(leaves, leaf{path: path, value: v})
		}
	}
	v, _ := jsontext.Parse(text) // any other text gives NULL, which has no members
	visit(v, nil)
	return leaves
}

func isGeoJSON(v windows.Value) bool {
	return fits(definition.Point, v) && slices.ContainsFunc(v.Record().Fields, func(f windows.Field) bool {
		return f.Name == "type" && f.Value.Kind() == windows.String && f.Value.Str() == "Point"
	})
}

// markMeasurement gives the fields of line protocol or of Telegraf's JSON the name of their measurement.
func markMeasurement(leaves []leaf, member string) {
	i := slices.IndexFunc(leaves, func(l leaf) bool { return l.path[0] == member && l.value.Kind() == windows.String })
	for n := range leaves {
		if i >= 0 && leaves[n].path[0] == "fields" && draft.Usable(leaves[i].value.Str()) {
			leaves[n].measurement, leaves[n].measuredIn = leaves[i].value.Str(), member
		}
	}
}

// fits reports whether a driver would accept a value for a kind of field.
func fits(kind definition.Kind, v windows.Value) bool {
	_, problem := driver.AppendValue(nil, &definition.Field{Kind: kind}, v)
	return problem == ""
}

// numberOf returns a number that may be in a string.
func numberOf(v windows.Value) (float64, bool) {
	if v.Kind() == windows.String {
		v, _ = windows.ParseNumber(v.Str())
	}
	switch v.Kind() {
	case windows.Bigint:
		return float64(v.Bigint()), true
	case windows.Float:
		return v.Float(), true
	}
	return 0, false
}
