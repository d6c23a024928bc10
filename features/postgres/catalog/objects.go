package catalog

import (
	"cmp"
	"hash/crc32"
	"maps"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"github.com/gemello/gemello/features/postgres/wire"
	"github.com/gemello/gemello/hub/pastsql"
	"github.com/gemello/gemello/sql/library"
	"github.com/gemello/gemello/sql/syntax"
	"github.com/gemello/gemello/windows"
	"github.com/gemello/gemello/windows/errkind"
)

// The schema of the user's tables, and the owner of everything.
const (
	schema = "public"
	owner  = "gemello"
)

// OIDs that are not in tables.txt.
const (
	ownerOID        = 10
	userOID         = 16_000
	firstRoutineOID = 10_000
	firstTableOID   = 1 << 14
)

// objects are the objects that a type such as regclass can name.
type objects struct {
	kind, missing string // what errors call an object, and their SQLSTATE
	oids          map[string]int64
	names         map[int64]string // as a query writes them
}

func newObjects(kind, missing string) *objects {
	return &objects{kind: kind, missing: missing, oids: map[string]int64{}, names: map[int64]string{}}
}

// add adds an object that can be found by some names, with or without its schema.
func (o *objects) add(oid int64, written, schema string, names ...string) {
	o.names[oid] = written
	for _, name := range names {
		o.oids[name], o.oids[schema+"."+name] = oid, oid
	}
}

// typeModifier is the size in a name such as varchar(20).
var typeModifier = regexp.MustCompile(` *\([\d, ]*\)`)

// find returns the OID that a value stands for. The value is an OID, or a name as a query writes it.
func (o *objects) find(v windows.Value) (int64, error) {
	if v.Kind() == windows.Bigint {
		return v.Bigint(), nil
	}
	text := strings.TrimSpace(v.Str())
	if oid, err := strconv.ParseUint(text, 10, 32); err == nil {
		return int64(oid), nil
	}
	text = typeModifier.ReplaceAllString(text, "")
	for _, name := range []string{text, strings.ReplaceAll(text, `"`, ""), strings.ToLower(text)} {
		if oid, ok := o.oids[name]; ok {
			return oid, nil
		}
	}

	// If the name comes from a row, the engine keeps only the message and the kind.
	return 0, errkind.With(errkind.UnknownColumn, wire.Errorf(o.missing, "%s %.80q does not exist", o.kind, text))
}

// name returns the text of an OID.
func (o *objects) name(oid int64) string {
	if oid == 0 {
		return "-"
	}
	return cmp.Or(o.names[oid], strconv.FormatInt(oid, 10))
}

// table is a table that the user may read.
type table struct {
	pastsql.Table
	oid int64
}

// relations are the user's tables in the order of their names. Their objects include the catalog's own tables.
type relations struct {
	tables  []table
	objects *objects
}

func (v *View) listRelations() (*relations, error) {
	all := &relations{objects: newObjects("relation", wire.UndefinedTable)}
	for name, d := range v.catalog.definitions {
		if d.oid != 0 {
			all.objects.add(d.oid, name, "pg_catalog", name)
		}
	}
	tables, err := pastsql.ListTables(v.ctx, v.catalog.past, v.User)
	for _, t := range tables {
		// Tools ask for a table by its OID in later queries, so the OID must not change when other tables do.
		oid := firstTableOID + int64(crc32.ChecksumIEEE([]byte(t.Name))%(1<<31-firstTableOID))
		for all.objects.names[oid] != "" {
			oid++
		}
		all.tables = append(all.tables, table{t, oid})
		all.objects.add(oid, library.QuoteName(t.Name), schema, t.Name)
	}
	return all, err
}

func typeObjects() *objects {
	o := newObjects("type", wire.UndefinedObject)
	aliases := map[string]string{"int4": "int", "float8": "float", "numeric": "decimal"}
	for _, t := range pgTypes {
		for _, name := range []string{t.name, t.sqlName, cmp.Or(aliases[t.name], t.name)} {
			o.add(int64(t.oid), t.sqlName, "pg_catalog", name)
			if array := t.arrayType(); array.oid != 0 {
				o.add(int64(array.oid), array.sqlName, "pg_catalog", array.name, name+"[]")
			}
		}
	}
	return o
}

// aggregates are those that query builders offer.
var aggregates = []string{"avg", "count", "max", "min", "stddev", "sum"}

func routineObjects() *objects {
	names := slices.Clone(aggregates)
	for _, t := range allTypes() {
		names = append(names, t.routines+"in", t.routines+"out", t.routines+"recv", t.routines+"send")
	}
	slices.Sort(names)
	o := newObjects("function", wire.UndefinedFunction)
	for i, name := range slices.Compact(names) {
		o.add(firstRoutineOID+int64(i), name, "pg_catalog", name)
	}
	return o
}

func schemaObjects() *objects {
	o := newObjects("schema", wire.UndefinedSchema)
	for oid, name := range map[int64]string{11: "pg_catalog", 2200: schema, 13_000: "information_schema"} {
		o.add(oid, name, "", name)
	}
	return o
}

// roles returns the owner and the user. Only admins may know the other users, and they have gemello user list.
func (v *View) roles() *objects {
	o := newObjects("role", wire.UndefinedObject)
	o.add(ownerOID, owner, "", owner)
	if v.User.Name != owner {
		o.add(userOID, v.User.Name, "", v.User.Name)
	}
	return o
}

// objectsOf returns the objects of a type such as regclass.
func (v *View) objectsOf(t syntax.Type) (*objects, error) {
	switch t {
	case syntax.TypeRegtype:
		return v.catalog.types, nil
	case syntax.TypeRegproc:
		return v.catalog.routines, nil
	case syntax.TypeRegnamespace:
		return v.catalog.schemas, nil
	case syntax.TypeRegrole:
		return v.roles(), nil
	}
	all, err := v.relations()
	return all.objects, err
}

// all returns the OIDs in order, with their names.
func (o *objects) all(yield func(int64, string) bool) {
	for _, oid := range slices.Sorted(maps.Keys(o.names)) {
		if !yield(oid, o.names[oid]) {
			return
		}
	}
}
