package catalog

import (
	"cmp"
	"fmt"
	"math"
	"slices"
	"strings"

	"github.com/gemello/gemello/features/postgres/settings"
	"github.com/gemello/gemello/features/postgres/wire"
	"github.com/gemello/gemello/sql"
	"github.com/gemello/gemello/sql/jsontext"
	"github.com/gemello/gemello/sql/syntax"
	"github.com/gemello/gemello/windows"
	"github.com/gemello/gemello/windows/errkind"
)

// Short names for the signatures of functions.
const (
	boolType = syntax.TypeBoolean
	intType  = syntax.TypeInteger
	oidType  = syntax.TypeOID
	textType = syntax.TypeText
)

// body computes a function. Its result is one that valueOf takes.
type body func(args []windows.Value) (any, error)

// function returns a function whose last arguments are optional.
func function(compute body, result syntax.Type, optional int, args ...syntax.Type) *sql.SessionFunction {
	return &sql.SessionFunction{Args: args, Optional: optional, Result: result, Call: func(args []windows.Value) (windows.Value, error) {
		value, err := compute(args)
		return valueOf(value), err
	}}
}

func always(value any) body { return func([]windows.Value) (any, error) { return value, nil } }

// Function returns the function of the session or the catalog that has a name in lower case, or nil.
func (v *View) Function(name string) *sql.SessionFunction {
	switch name {
	case "version":
		return function(always(fmt.Sprintf("PostgreSQL %s (gemello %s)", settings.ServerVersion, v.Version)), textType, 0)
	case "current_database", "current_catalog":
		return function(always(v.Database), textType, 0)
	case "current_schema":
		return function(always(schema), textType, 0)
	case "current_schemas":
		return function(currentSchemas, textType.Array(), 0, boolType)
	case "current_user", "session_user", "current_role":
		return function(always(v.User.Name), textType, 0)
	case "current_setting":
		return function(v.currentSetting, textType, 1, textType, boolType)
	case "set_config":
		f := function(v.setConfig, textType, 0, textType, textType, boolType)
		f.HasEffect = true
		return f
	case "pg_backend_pid":
		return function(always(v.ProcessID), intType, 0)
	case "pg_advisory_unlock_all":
		return function(always(""), textType, 0)
	case "pg_client_encoding", "getdatabaseencoding", "pg_encoding_to_char":
		return function(always("UTF8"), textType, 1, intType)
	case "pg_is_in_recovery", "pg_is_other_temp_schema", "pg_relation_is_publishable":
		return function(always(false), boolType, 1, textType)
	case "pg_my_temp_schema":
		return function(always(0), oidType, 0)
	case "pg_size_pretty":
		return function(prettySize, textType, 0, syntax.TypeBigint)
	case "format_type":
		return function(v.formatType, textType, 0, oidType, intType)
	case "pg_get_userbyid":
		return v.Function("regroleout")
	case "pg_table_is_visible":
		return function(v.about(syntax.TypeRegclass, isVisible), boolType, 0, oidType)
	case "pg_type_is_visible":
		return function(v.about(syntax.TypeRegtype, isVisible), boolType, 0, oidType)
	case "pg_function_is_visible":
		return function(v.about(syntax.TypeRegproc, isVisible), boolType, 0, oidType)
	case "has_table_privilege", "has_any_column_privilege":
		return v.privilege(syntax.TypeRegclass, 1, "select")
	case "has_column_privilege":
		return v.privilege(syntax.TypeRegclass, 2, "select")
	case "has_schema_privilege":
		return v.privilege(syntax.TypeRegnamespace, 1, "usage")
	case "has_type_privilege":
		return v.privilege(syntax.TypeRegtype, 1, "usage")
	case "has_function_privilege":
		return v.privilege(syntax.TypeRegproc, 1, "execute")
	case "has_database_privilege":
		return v.privilege(textType, 1, "connect")
	case "pg_has_role":
		return function(v.hasRole, boolType, 1, textType, textType, textType)
	}
	return cmp.Or(v.conversion(name), withoutValue(name))
}

// withoutValue returns the functions that are always NULL: those of comments, sizes, and objects that the hub lacks.
func withoutValue(name string) *sql.SessionFunction {
	switch name {
	case "obj_description", "shobj_description", "pg_get_constraintdef", "pg_get_triggerdef", "pg_get_ruledef", "pg_get_partkeydef",
		"pg_get_partition_constraintdef", "pg_get_statisticsobjdef", "pg_get_statisticsobjdef_columns", "pg_get_functiondef",
		"pg_get_function_result", "pg_get_function_arguments", "pg_get_function_identity_arguments", "pg_tablespace_location":
		return function(always(nil), textType, 1, oidType, textType)
	case "col_description", "pg_get_indexdef":
		return function(always(nil), textType, 2, oidType, intType, boolType)
	case "pg_get_expr", "pg_get_viewdef", "pg_get_serial_sequence":
		return function(always(nil), textType, 2, textType, textType, boolType)
	case "pg_relation_size", "pg_table_size", "pg_indexes_size", "pg_total_relation_size", "pg_database_size", "pg_tablespace_size", "pg_stat_get_numscans":
		return function(always(nil), syntax.TypeBigint, 1, textType, textType)
	case "pg_collation_is_visible", "pg_operator_is_visible", "has_sequence_privilege", "pg_index_column_has_property":
		return function(always(nil), boolType, 2, textType, textType, textType)
	case "_pg_expandarray": // drivers apply it to the keys of indexes
		return function(func([]windows.Value) (any, error) {
			return nil, notSupported("_pg_expandarray is not supported; use unnest")
		}, syntax.TypeUnknown, 0, syntax.TypeUnknown)
	}
	return nil
}

// conversion returns a function that converts between the names and the OIDs of objects, or nil.
func (v *View) conversion(name string) *sql.SessionFunction {
	for t := syntax.TypeRegclass; t.IsOID(); t++ {
		switch name {
		case t.String() + "in":
			return function(v.about(t, func(o *objects, x windows.Value) (any, error) { return o.find(x) }), t, 0, textType)
		case t.String() + "out":
			return function(v.about(t, func(o *objects, x windows.Value) (any, error) { return o.name(x.Bigint()), nil }), textType, 0, oidType)
		case "to_" + t.String():
			return function(v.about(t, findOrNull), t, 0, textType)
		}
	}
	return nil
}

// about returns the body of a function whose first argument is an object of a type such as regclass.
func (v *View) about(t syntax.Type, compute func(*objects, windows.Value) (any, error)) body {
	return func(args []windows.Value) (any, error) {
		o, err := v.objectsOf(t)
		if err != nil {
			return nil, err
		}
		return compute(o, args[0])
	}
}

func findOrNull(o *objects, name windows.Value) (any, error) {
	if oid, err := o.find(name); err == nil && o.names[oid] != "" {
		return oid, nil
	}
	return windows.Value{}, nil
}

// isVisible is true for each object, and NULL for an unknown OID.
func isVisible(o *objects, x windows.Value) (any, error) {
	if oid, err := o.find(x); err != nil || o.names[oid] == "" {
		return windows.Value{}, err
	}
	return true, nil
}

// privilege returns a function such as has_table_privilege. Its arguments are an optional user, some values that name
// an object of the type t, and a list of privileges.
func (v *View) privilege(t syntax.Type, values int, granted string) *sql.SessionFunction {
	return function(func(args []windows.Value) (any, error) {
		if slices.ContainsFunc(args, func(x windows.Value) bool { return x.IsNull() }) {
			return windows.Value{}, nil
		}
		if len(args) > values+1 {
			if _, err := v.roles().find(args[0]); err != nil {
				return nil, err
			}
			args = args[1:]
		}
		if t.IsOID() {
			if exists, err := v.about(t, isVisible)(args); exists != any(true) {
				return nil, err
			}
		}
		asked := strings.Split(args[values].Str(), ",")
		return slices.ContainsFunc(asked, func(p string) bool { return strings.EqualFold(strings.TrimSpace(p), granted) }), nil
	}, boolType, 1, slices.Repeat([]syntax.Type{textType}, values+2)...)
}

// hasRole reports whether two roles are the same, because no role is a member of another.
func (v *View) hasRole(args []windows.Value) (any, error) {
	if len(args) == 2 {
		args = slices.Concat([]windows.Value{valueOf(v.User.Name)}, args)
	}
	member, err := v.roles().find(args[0])
	role, roleErr := v.roles().find(args[1])
	return member == role, cmp.Or(err, roleErr)
}

func currentSchemas(args []windows.Value) (any, error) {
	path := []windows.Value{valueOf("pg_catalog"), valueOf(schema)}
	if !args[0].Bit() {
		path = path[1:]
	}
	return windows.ArrayOf(path), nil
}

func (v *View) currentSetting(args []windows.Value) (any, error) {
	_, value, err := v.Settings.Get(args[0].Str())
	if mayBeMissing := len(args) == 2 && args[1].Bit(); err != nil && mayBeMissing {
		return windows.Value{}, nil
	}
	return value, err
}

func (v *View) setConfig(args []windows.Value) (_ any, err error) {
	switch name, local := args[0].Str(), args[2].Bit(); {
	case !v.Light:
		return nil, notSupported("set_config is not supported in a query of the hub's data; call it in a separate statement")
	case args[1].IsNull():
		v.Settings, err = v.Settings.Reset(name, local)
	default:
		v.Settings, err = v.Settings.Set(name, string(jsontext.AppendText(nil, &args[1])), local)
	}
	if err != nil {
		v.SettingError = err
		return nil, err
	}
	return v.currentSetting(args[:1])
}

func (v *View) formatType(args []windows.Value) (any, error) {
	const header = 4 // PostgreSQL adds it to the modifiers of types with a variable length
	name, modifier := v.catalog.types.names[args[0].Bigint()], args[1].Bigint()
	base, isArray := strings.CutSuffix(name, "[]")
	switch first, rest, _ := strings.Cut(base, " "); {
	case args[0].Bigint() == 0:
		return "-", nil
	case name == "" || args[1].IsNull() || modifier < 0:
		return cmp.Or(name, "???"), nil
	case first == "character" && modifier > header:
		base = fmt.Sprintf("%s(%d)", base, modifier-header)
	case first == "numeric" && modifier >= header:
		base = fmt.Sprintf("numeric(%d,%d)", (modifier-header)>>16, uint16(modifier-header))
	case strings.HasPrefix(first, "time"):
		base = fmt.Sprintf("%s(%d) %s", first, modifier, rest)
	}
	if isArray {
		base += "[]"
	}
	return base, nil
}

// prettySize takes the next unit as soon as the number is at least ten of that unit.
func prettySize(args []windows.Value) (any, error) {
	size, units := float64(args[0].Bigint()), []string{"bytes", "kB", "MB", "GB", "TB", "PB"}
	if args[0].Kind() == windows.Float {
		size = args[0].Float()
	}
	for len(units) > 1 && math.Round(math.Abs(size)) >= 10<<10 {
		size, units = size/(1<<10), units[1:]
	}
	return fmt.Sprintf("%.0f %s", math.Round(size), units[0]), nil
}

// notSupported returns the error of a call that the port cannot answer. The client gets the error itself if the
// binder makes the call. If a row makes the call, the engine keeps only the error's message and kind.
func notSupported(message string) error {
	return errkind.With(errkind.NotSupported, wire.Errorf(wire.NotSupported, "%s", message))
}
