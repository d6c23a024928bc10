package sql

import (
	"cmp"
	"errors"
	"regexp"
	"strings"
	"sync"

	"github.com/gemello/gemello/internal/regexcost"
	"github.com/gemello/gemello/sql/library"
	"github.com/gemello/gemello/sql/syntax"
	"github.com/gemello/gemello/windows"
	"github.com/gemello/gemello/windows/errkind"
)

// libraryMark ends the name of a call that the binder has found in package library. No script can write such a
// name, and the text of the call is still readable.
const libraryMark = " "

// libraryFunction returns the function of a bound call, or nil if that is not in package library.
func libraryFunction(x *syntax.Call) *library.Function {
	if name, ok := strings.CutSuffix(x.Name, libraryMark); ok {
		return library.Find(name)
	}
	return nil
}

func (c *compiler) callLibrary(x *syntax.Call, f *library.Function) (code, error) {
	args, err := c.exprs(x.Args)
	eval := func(_ *Env, a []windows.Value) (windows.Value, error) { return f.Eval(a) }
	if err == nil && f.Match != nil {
		eval, err = c.regexFunction(x, f, args)
	}
	if err != nil {
		return code{}, err
	}
	return fold(func(e *Env) windows.Value {
		base := len(e.stack)
		defer func() { e.stack = e.stack[:base] }()
		for i := range args {
			v, ok := args[i].eval(e), f.TakesNull
			if !v.IsNull() {
				v, ok = e.libraryArgument(x, v, f.Arg(i))
			}
			if !ok {
				return windows.Value{}
			}
			e.stack = append(e.stack, v)
		}
		a := e.stack[base:]
		if f.Pairwise && len(a) > 1 && !e.spend(int(min(int64(SizeOf(&a[0]))*int64(SizeOf(&a[1])), MaxWork+1))) {
			return windows.Value{}
		}
		v, err := eval(e, a)
		if err != nil {
			return e.failWith(x, a[0], err)
		}
		if !e.copies(&v) || !e.spend(len(v.Array())*elementWork) {
			return windows.Value{}
		}
		return v
	}, args...), nil
}

// libraryArgument converts a value to the kind of a type. It reports false after a row error.
func (e *Env) libraryArgument(x *syntax.Call, v windows.Value, t syntax.Type) (windows.Value, bool) {
	switch {
	case t == syntax.TypeText:
		s, ok := e.text(x, &v)
		return windows.StringOf(s), ok && e.read(&v)
	case t == syntax.TypeInteger:
		n, ok := e.whole(x, &v)
		return windows.BigintOf(n), ok
	case t == syntax.TypeDouble:
		v = e.unquoted(v)
		f, ok := e.number(x, &v)
		return windows.FloatOf(f), ok
	case t.IsArray() && v.Kind() != windows.Array:
		return e.fail(x, v, "expected an array, but the value has the type "+v.Kind().String()), false
	}
	return v, e.copies(&v)
}

// regexFunction compiles a function with a regular expression. A constant pattern is parsed only once, and before the run.
func (c *compiler) regexFunction(x *syntax.Call, f *library.Function, args []code) (func(*Env, []windows.Value) (windows.Value, error), error) {
	var fixed *recordRegex
	hasFlags := len(args) == len(f.Args)
	flags := constant(windows.Value{})
	if hasFlags {
		flags = args[len(args)-1]
	}
	if args[1].constant() && flags.constant() {
		pattern, letters := args[1].value(), flags.value()
		var err error
		fixed, err = postgresRegex(pattern.Str(), letters.Str(), func(work int) bool { return c.spend(x.Pos, work/2) == nil })
		if err != nil {
			return nil, syntax.ErrorOf(errkind.Of(err), x.Args[1].Position(), "", "%v", err)
		}
	}
	return func(e *Env, a []windows.Value) (_ windows.Value, err error) {
		r, letters := cmp.Or(fixed, e.regex), ""
		if hasFlags {
			letters = a[len(a)-1].Str()
		}
		if r == nil || !r.postgres || r.pattern != a[1].Str() || r.flags != letters {
			if r, err = postgresRegex(a[1].Str(), letters, func(work int) bool { return e.spend(work * compileWork) }); err != nil {
				return windows.Value{}, err
			}
			e.regex = r
		}
		if !e.spend((len(a[0].Str()) + 1) * r.size * regexWork) {
			return windows.Value{}, nil
		}
		return f.Match(r.re(), a)
	}, nil
}

// postgresRegex reads a pattern of PostgreSQL, if the caller affords the work, which is counted in instructions.
func postgresRegex(pattern, flags string, affords func(work int) bool) (*recordRegex, error) {
	source, longest, err := library.Pattern(pattern, flags)
	if err != nil {
		return nil, err
	}
	tooLarge := errors.New("the pattern is too large; use fewer repetitions and character classes")
	if !affords(len(source) + regexcost.Parsing(fromECMAScript(source))) {
		return nil, tooLarge
	}
	r, source := parseRegex(source)
	switch {
	case r.malformed != "":
		return nil, errors.New("the pattern is not a valid regular expression: " + strings.Replace(r.malformed, "(?-i)", "", 1))
	case r.unsupported != "":
		return nil, errors.New("regular expressions do not support " + r.unsupported)
	case !affords(r.size):
		return nil, tooLarge
	}
	r.re = sync.OnceValue(func() *regexp.Regexp {
		re := regexp.MustCompile(source) // it has been parsed
		if longest {
			re.Longest()
		}
		return re
	})
	return &recordRegex{regex: r, pattern: strings.Clone(pattern), postgres: true, flags: strings.Clone(flags)}, nil
}
