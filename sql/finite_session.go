package sql

import (
	"strings"

	"github.com/gemello/gemello/sql/syntax"
	"github.com/gemello/gemello/windows"
)

// Postgres selects PostgreSQL's dialect for a finite script, and describes the session. Where the dialects
// differ, PostgreSQL's meaning wins: docs/reference/postgres-dialect.md lists the differences. The records must have
// their $time as their timestamp: see [Options.Measured].
type Postgres struct {
	// Zone is the name of the session's time zone, as package timezone knows it; "" is UTC.
	Zone string
	// Parameters are $1, $2 and so on. Those that are missing are NULL, so a script can be described before
	// it has values.
	Parameters []Parameter
	// Functions returns the function of the session that has a name in lower case, or nil. A cast to regclass
	// calls regclassin, its text is that of regclassout, and the like for similar types. Functions may be nil.
	Functions func(name string) *SessionFunction
}

// Parameter is the value of $n. A string is converted to the Type, or if that is unknown, to the type that
// the parameter's place in the script needs. The array after ANY or ALL can be an array or its text.
type Parameter struct {
	Value windows.Value
	Type  syntax.Type
}

// ParameterType is the type that a script needs for a parameter.
type ParameterType struct {
	Type    syntax.Type
	IsArray bool // Type is then that of the elements
}

// SessionFunction is a function that describes a session or its catalog, such as version or format_type.
type SessionFunction struct {
	// Args are the types of the arguments, of which the last Optional may be missing. A text takes any value,
	// because an OID can take the place of a name.
	Args     []syntax.Type
	Optional int
	Result   syntax.Type
	// HasEffect says that the function must be called only during the run.
	HasEffect bool
	// Call is not called if the first argument is NULL. Several goroutines may call it at once.
	Call func(args []windows.Value) (windows.Value, error)
}

func (f *SessionFunction) call(args []windows.Value) (windows.Value, error) {
	if len(args) > 0 && args[0].IsNull() {
		return windows.Value{}, nil
	}
	return f.Call(args)
}

func (u *compilation) sessionFunction(x *syntax.Call) *SessionFunction {
	if u.o.Postgres == nil || u.o.Postgres.Functions == nil || x.Star || x.Distinct || x.Over != nil {
		return nil
	}
	return u.o.Postgres.Functions(strings.ToLower(x.Name))
}

// sessionCall binds a call of a function of the session or its catalog. It returns nil for any other call.
func (b *binder) sessionCall(x *syntax.Call) syntax.Expr {
	name, isCast := strings.CutPrefix(x.Name, "::")
	if to, _ := syntax.TypeNamed(name); isCast && to.IsOID() {
		return b.objectID(x.Args[0], to)
	}
	if b.postgres && len(x.Args) == 1 && syntax.EqualNames(x.Name, "pg_typeof") {
		// The argument stays in the expression, because it may be an aggregate.
		id := b.objectID(syntax.TextAt(x.Pos, b.types[x.Args[0]].Sent().String()), syntax.TypeRegtype)
		return b.typed(syntax.CallOf(x.Pos, "COALESCE", id, x.Args[0]), syntax.TypeRegtype)
	}
	f := b.sessionFunction(x)
	if f == nil {
		return nil
	}
	if err := syntax.CheckArgs(x, x.Name, len(f.Args)-f.Optional, len(f.Args)); err != nil {
		return b.fail(err)
	}
	var constants []windows.Value
	for i := range x.Args {
		x.Args[i] = b.coerce(x.Args[i], f.Args[i])
		if f.Args[i] != syntax.TypeText {
			x.Args[i] = b.need(x.Args[i], f.Args[i])
		}
		if l := syntax.LiteralOf(x.Args[i]); l != nil {
			constants = append(constants, l.Value)
		}
	}
	if len(constants) < len(x.Args) || f.HasEffect {
		return b.typed(x, f.Result)
	}
	v, err := f.call(constants)
	if err != nil {
		return b.fail(err)
	}
	return b.typed(&syntax.Literal{Pos: x.Pos, Value: v}, f.Result)
}

// sessionWord binds the word USER, which is a function only where it cannot be a field. It returns nil for other names.
func (b *binder) sessionWord(x *syntax.ColumnRef) syntax.Expr {
	if len(x.Path) != 1 || !syntax.EqualNames(x.Path[0], "user") {
		return nil
	}
	return b.sessionCall(syntax.CallOf(x.Pos, "current_user"))
}

// objectID binds a cast to oid, or to a type such as regclass.
func (b *binder) objectID(x syntax.Expr, to syntax.Type) syntax.Expr {
	switch {
	case b.types[x].IsInteger():
		return b.retyped(x, to)
	case to == syntax.TypeOID:
		return b.retyped(b.call(syntax.CallOf(x.Position(), syntax.Conversion(syntax.TypeBigint), x)), to)
	}
	return b.call(syntax.CallOf(x.Position(), to.String()+"in", b.need(x, syntax.TypeText)))
}

// objectName converts a value of a type such as regclass to the name of its object. It returns any other value as it is.
func (b *binder) objectName(x syntax.Expr) syntax.Expr {
	if t := b.types[x]; t.IsOID() && t != syntax.TypeOID {
		return b.call(syntax.CallOf(x.Position(), t.String()+"out", x))
	}
	return x
}

// callSession compiles a call of a function of the session.
func (c *compiler) callSession(x *syntax.Call, f *SessionFunction) (code, error) {
	args, err := c.exprs(x.Args)
	if err != nil {
		return code{}, err
	}
	eval := func(e *Env) windows.Value {
		if f.HasEffect && e.query == nil { // the binder is only checking the constants
			return windows.Value{}
		}
		values := make([]windows.Value, len(args))
		for i := range args {
			values[i] = args[i].eval(e)
			if !e.read(&values[i]) {
				return windows.Value{}
			}
		}
		v, err := f.call(values)
		if err != nil {
			return e.failWith(x, windows.Value{}, err)
		}
		return v
	}
	if f.HasEffect {
		return varying(eval), nil
	}
	return fold(eval, args...), nil
}
