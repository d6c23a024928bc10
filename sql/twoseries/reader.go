package twoseries

import (
	"slices"
	"strings"

	"github.com/gemello/gemello/sql"
	"github.com/gemello/gemello/sql/syntax"
	"github.com/gemello/gemello/windows"
)

// A Reader describes how a query or a condition reads the messages of devices. It is immutable.
//
// A query keeps series apart if it reads what tells them apart, be it to group or only to show it. So the values of
// its labels are part of the identity of each series, and the check watches the other fields. A label in WHERE does not
// count, because the condition may let several series pass.
type Reader struct {
	fields []field
	// ReadsTopic says that the query keeps topics apart. A condition on the topic in WHERE does not count,
	// because it may let several topics pass.
	ReadsTopic bool
	// keyed says that only the caller's scope keeps series apart.
	keyed bool
}

type field struct {
	sql.PayloadField
	name     string
	role     role
	compared bool // with a constant, for equality
}

// NewReader returns the reader for a leaf of a script, or nil if the leaf has nothing to watch.
func NewReader(leaf *sql.Query, uses *sql.KeyUses) *Reader {
	if !leaf.FromDevices || !leaf.HasFixedColumns() {
		return nil
	}

	r := &Reader{ReadsTopic: leaf.ShowsProperties()}
	for _, f := range leaf.PayloadFields() {
		if len(f.Path) == 0 {
			continue
		}

		name := strings.ToLower(f.Path[len(f.Path)-1])
		added := field{f, syntax.PathText(f.Path), roleOf(f.Path), uses.Compared[name]}
		switch {
		case added.role != measurement && added.role != state:
		case uses.Keys[name]:
			added.role = label
		case uses.Stamps[name]:
			added.role = stamp
		}

		isKnown := slices.ContainsFunc(r.fields, func(other field) bool { return other.name == added.name })
		onlyFilters := added.role == label && !uses.Keys[name] && !uses.Shown[name] && !leaf.Applies()
		if added.role != stamp && !isKnown && !onlyFilters {
			r.fields = append(r.fields, added)
		}
	}

	if len(r.Paths()) == 0 {
		return nil
	}
	return r
}

// NewRuleReader returns the reader for a condition of an alarm rule, or nil. Reading a label does not help there,
// because the condition is then false for the other series, which clears the alarm.
func NewRuleReader(condition *sql.Query) *Reader {
	r := NewReader(condition, &sql.KeyUses{})
	if r != nil {
		r.ReadsTopic, r.keyed = false, true
	}
	return r
}

// Paths returns the fields that may be watched.
func (r *Reader) Paths() (paths [][]string) {
	for _, f := range r.fields {
		if f.role != label {
			paths = append(paths, f.Path)
		}
	}
	return paths
}

// mayBeLabel reports whether a field that is no label by its name could serve as one with a value.
func (f *field) mayBeLabel(v *windows.Value) bool {
	return f.role == measurement && (f.compared || isWord(v))
}

// split adds the labels of the current event to a scope, and appends the fields to watch.
func (r *Reader) split(env *sql.Env, scope uint64, watched []*field) (uint64, []*field) {
	var doubtful []*field
	for i := range r.fields {
		f := &r.fields[i]
		switch v := env.Field(f.PayloadField); {
		case v.IsNull():
		case f.role == label:
			scope = r.withLabel(scope, v)
		case v.Kind() == windows.Record || v.Kind() == windows.Array || isTime(v):
		case f.mayBeLabel(v):
			doubtful = append(doubtful, f)
		default:
			watched = append(watched, f)
		}
	}

	if len(watched) == 0 { // as in POWER = 'ON'
		return scope, append(watched, doubtful...)
	}
	for _, f := range doubtful {
		scope = r.withLabel(scope, env.Field(f.PayloadField))
	}
	return scope, watched
}

func (r *Reader) withLabel(scope uint64, v *windows.Value) uint64 {
	if r.keyed {
		return scope
	}
	return mixValue(scope, v)
}
