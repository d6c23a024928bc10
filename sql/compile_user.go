package sql

import (
	"crypto/sha256"
	"encoding/binary"
	"maps"
	"slices"
	"strings"

	"github.com/gemello/gemello/internal/plural"
	"github.com/gemello/gemello/internal/spelling"
	"github.com/gemello/gemello/sql/syntax"
	"github.com/gemello/gemello/windows"
	"github.com/gemello/gemello/windows/errkind"
)

// Calls of user functions are inlined with their steps like any expression, so one call in the text
// can be evaluated several times for one record: in WHERE, in SELECT, for each row of a later APPLY.
// That is harmless because a call is a pure function of its arguments, clock and seed. The seed
// consists of the record or row, the call's place in the script, and the part of a UNION and the
// elements of the APPLYs that the call could see where the user wrote it.

// callSite is a call of a user function in the script.
type callSite struct {
	number    int        // counts the calls, so that reformatting a script changes no seed
	query     syntax.Pos // of the SELECT
	scope     int        // calls of the same text and scope may stand for each other: see callMark
	lastApply syntax.Pos // the APPLYs after this position belong to later steps
}

// callWork is what a call counts for towards the work of a record, beside its values.
const callWork = 2000

// noteUserCall prepares a call of a user function in a query as it was typed.
func (u *compilation) noteUserCall(q *syntax.Select, x *syntax.Call) {
	for _, arg := range x.Args {
		markRecord(q, arg)
	}
	if _, known := u.callSites[x.Pos]; known {
		return
	}
	number := len(u.callSites) + 1
	site := callSite{number: number, query: q.Pos, scope: number, lastApply: u.lastApply}
	if len(q.Group) > 0 && u.lastSite.query == q.Pos {
		site.scope = u.lastSite.scope
	}
	u.callSites[x.Pos], u.lastSite = site, site
}

// callMark returns what tells a call of a user function from others with the same text, and "" for
// other expressions. Two columns udf.guid() are different group keys. Only within one SELECT with
// GROUP BY does the text decide, because that is how an item names a key.
func (u *compilation) callMark(x syntax.Expr) string {
	f, ok := x.(*syntax.Call)
	if !ok || !syntax.IsUserCall(f.Name) {
		return ""
	}
	return "@" + decimal(u.callSites[f.Pos].scope)
}

// guarded returns the APPLYs of a query that reads a step with a condition. Conditions are checked
// after all APPLYs, so an APPLY that calls a user function checks the step's condition itself.
func guarded(applies []*syntax.ApplyClause, where syntax.Expr) []*syntax.ApplyClause {
	if where == nil {
		return applies
	}
	applies = slices.Clone(applies)
	for i, a := range applies {
		if callsUserFunction(a.Arg) {
			b := *a
			b.Arg = &syntax.CaseExpr{Pos: a.Arg.Position(), Whens: []syntax.When{{Cond: where, Then: a.Arg}}}
			applies[i] = &b
		}
	}
	return applies
}

func callsUserFunction(x syntax.Expr) (found bool) {
	seen := map[syntax.Expr]bool{} // the columns of steps are shared
	_, _ = syntax.RewriteWhole(x, func(x syntax.Expr) (syntax.Expr, bool) {
		f, isCall := x.(*syntax.Call)
		found = found || isCall && syntax.IsUserCall(f.Name)
		known := seen[x]
		seen[x] = true
		return x, found || known
	}, syntax.KeepColumn)
	return found
}

// userFunction finds the function of a call, and makes its code part of the plan.
func (c *compiler) userFunction(x *syntax.Call) (*UserFunction, error) {
	_, name, _ := strings.Cut(x.Name, ".")
	names := slices.Sorted(maps.Keys(c.o.Functions))
	f := &UserFunction{Name: name, Aggregate: syntax.IsUserAggregate(x.Name), Actor: strings.HasPrefix(x.Name, syntax.ActorPrefix)}
	switch i := slices.IndexFunc(names, func(n string) bool { return syntax.EqualNames(n, name) }); {
	case i >= 0:
		f.Name, f.Code = names[i], c.o.Functions[names[i]]
	case !c.o.Assume:
		return nil, syntax.ErrorOf(errkind.NotSupported, x.Pos, "",
			"the function %s is not defined%s; add its JavaScript file to the pipeline with functions: {%s: %[3]s.js} "+
				"(Azure Machine Learning and WebAssembly functions are not supported)", syntax.Clip(x.Name), spelling.DidYouMean(name, names), syntax.Clip(name))
	case !slices.ContainsFunc(c.warnings, func(w syntax.Warning) bool { return w.Message == assumedFunction(f) }):
		c.warnings = append(c.warnings, syntax.WarningAt(x.Pos, assumedFunction(f)))
	}
	if c.functionHashes[f.Name] == "" {
		c.functionHashes[f.Name] = hashOf(f.Name+"\n"+f.Code) + featuresOf(f.Code)
		c.warnAboutCode(x.Pos, f)
	}
	f.Hash = c.functionHashes[f.Name]
	if f.Actor {
		f.Hash += "+actor" // the same file has another entry point as udf.NAME
	}
	f.RegExpStatics, f.Intl = strings.Contains(f.Hash, withRegExpStatics), strings.Contains(f.Hash, withIntl)
	f.Base64, f.Codec = strings.Contains(f.Hash, withBase64), strings.Contains(f.Hash, withCodec)
	if strings.Contains(f.Hash, withNode) {
		f.provideNode()
	}
	if used := (usedFunction{*f, c.callSites[x.Pos].number, c.branches[x.Pos]}); !slices.Contains(c.q.functions, used) {
		c.q.functions = append(c.q.functions, used)
	}
	return f, nil
}

// unknownCall returns the error for a function that the language does not have.
func (c *compiler) unknownCall(x *syntax.Call) *syntax.Error {
	for name := range c.o.Functions {
		if syntax.EqualNames(name, x.Name) {
			return syntax.ErrorOf(errkind.UnknownFunction, x.Pos, "udf."+x.Name+", or uda."+x.Name+" for an aggregate", "unknown function %s", x.Name)
		}
	}
	if instead := foreignToFinite(strings.ToUpper(x.Name)); c.o.Finite && instead != "" {
		return syntax.ErrorOf(errkind.UnknownFunction, x.Pos, instead, "unknown function %s", syntax.Clip(x.Name))
	}
	return unknownFunction(x)
}

func assumedFunction(f *UserFunction) string {
	return "assuming that the JavaScript function " + syntax.Clip(f.String()) + " exists; to run the query, add functions: {" + syntax.Clip(f.Name) + ": FILE.js} to the pipeline"
}

// usedFunction is a function that a query calls at one site.
type usedFunction struct {
	UserFunction
	site, branch int
}

// planLine describes the use in a plan. The site belongs to the plan because seeds depend on it.
func (f *usedFunction) planLine() string {
	line := "function " + f.String() + " code " + f.Hash + " call " + decimal(f.site)
	if f.branch > 0 {
		line += " branch " + decimal(f.branch)
	}
	return line
}

// UserFunctions returns the functions that the query and its inputs call, each once.
func (q *Query) UserFunctions() (list []UserFunction) {
	for _, node := range q.Nodes() {
		for _, f := range node.functions {
			if !slices.Contains(list, f.UserFunction) {
				list = append(list, f.UserFunction)
			}
		}
	}
	return list
}

// userCall compiles udf.NAME(…) or uda.NAME(…).
func (c *compiler) userCall(x *syntax.Call) (code, error) {
	f, err := c.userFunction(x)
	switch {
	case err != nil:
		return code{}, err
	case x.Star || x.Distinct:
		return code{}, syntax.ErrorAt(x.Pos, "a column, or the name of the source for the whole record", "%s cannot take * or DISTINCT", f)
	case x.Over != nil:
		return code{}, syntax.ErrorAt(x.Over.Pos, "", "%s does not take an OVER clause; group by a window instead", f)
	case f.Aggregate:
		return c.userAggregate(x, f)
	}
	args := make([]code, len(x.Args))
	for i := range args {
		if args[i], err = c.recordOr(x.Args[i]); err != nil {
			return code{}, err
		}
	}
	run := c.caller(x, f)
	return varying(func(e *Env) (result windows.Value) {
		base := len(e.stack)
		for i := range args {
			v := args[i].eval(e)
			e.copies(&v)
			e.stack = append(e.stack, v)
		}
		result = run(e, e.stack[base:], nil)
		e.stack = e.stack[:base]
		return result
	}), nil
}

// userAggregate compiles uda.NAME(…) as a list of the group's values in time order, which the
// function gets when the window closes. Azure's aggregates have no method that merges two states,
// so a JavaScript state for each slice or partition would be of no use.
func (c *compiler) userAggregate(x *syntax.Call, f *UserFunction) (code, error) {
	if err := c.place(x, f.String()); err != nil {
		return code{}, err
	}
	if len(x.Args) != 1 {
		return code{}, syntax.ErrorAt(x.Pos, "1 argument; to pass several values, select them in a step and pass the name of the step", "%s is called with %s", f, plural.Count(len(x.Args), "argument"))
	}
	arg, err := c.timedArgument(x)
	if err != nil {
		return code{}, err
	}
	at, err := c.add(x, windows.Aggregate{Kind: windows.Collect, Arg: arg, Limit: windows.MaxWholeList})
	run := c.caller(x, f)
	return varying(func(e *Env) windows.Value {
		if e.results[at].IsNull() { // the list was too long, which the result's errors report
			return windows.Value{}
		}
		entries := e.results[at].Array()
		values, times := make([]windows.Value, len(entries)), make([]windows.Tick, len(entries))
		for i := range entries {
			values[i], times[i] = valueOf(&entries[i]), entries[i].Array()[0].Datetime()
		}
		return run(e, values, times)
	}), err
}

// timedArgument returns the index of the argument that gives the entries of a user aggregate's
// list: time, partition, offset, event, the index of each APPLY's element, and the value.
func (c *compiler) timedArgument(x *syntax.Call) (int, error) {
	spelling := c.folded(x)
	if at := slices.IndexFunc(c.q.Args, func(a *Expr) bool { return a.folded == spelling }); at >= 0 && !c.united {
		return at, nil
	}
	defer func(windowed, inside bool) { c.windowed, c.inside = windowed, inside }(c.windowed, c.inside)
	c.windowed, c.inside = false, true
	value, err := c.recordOr(x.Args[0])
	if err != nil {
		return 0, err
	}
	applies, ofRows := len(c.q.applies), c.q.Input != nil
	c.q.Args = append(c.q.Args, c.expression(x, varying(func(e *Env) windows.Value {
		v := value.eval(e)
		if !e.copies(&v) {
			return windows.Value{}
		}
		partition, offset, event := e.RowOrigin, e.RowOffset, 0
		if !ofRows {
			partition, offset, event = e.envelope.Partition, e.envelope.Offset, e.envelope.Event
		}
		entry := append(make([]windows.Value, 0, 5+applies), windows.DatetimeOf(e.Timestamp),
			windows.BigintOf(int64(partition)), windows.BigintOf(offset), windows.BigintOf(int64(event)))
		for i := range applies {
			entry = append(entry, e.elementKey(i))
		}
		return windows.ArrayOf(append(entry, v))
	})))
	return len(c.q.Args) - 1, nil
}

// elementKey returns the index or name of the element that an APPLY currently gives, or NULL.
// The key of a row of reference data is its number.
func (e *Env) elementKey(apply int) windows.Value {
	if apply < len(e.joins) && e.joins[apply].rows != nil && !e.applied[apply].IsNull() {
		return windows.BigintOf(int64(e.joins[apply].row))
	}
	if element := e.applied[apply].Record(); element != nil {
		return element.Fields[0].Value
	}
	return windows.Value{}
}

// caller returns the code that calls a function with evaluated arguments.
func (c *compiler) caller(x *syntax.Call, f *UserFunction) func(e *Env, args []windows.Value, times []windows.Tick) windows.Value {
	site, windowed, ofRows := c.callSites[x.Pos], c.windowed, c.q.Input != nil
	place := int64(c.branches[x.Pos])<<32 | int64(site.number)
	var applies []int
	for i, a := range c.q.applies {
		if !windowed && !a.pos.After(site.lastApply) {
			applies = append(applies, i)
		}
	}
	return func(e *Env, args []windows.Value, times []windows.Tick) windows.Value {
		if len(e.Errors) > 0 || !e.spend(callWork) { // the row is lost, and an argument may be missing
			return windows.Value{}
		}
		if e.Functions == nil {
			return e.fail(x, windows.Value{}, "user functions cannot be used here")
		}
		call := &e.call
		*call = UserCall{Function: f, Args: args, Times: times, Clock: e.Timestamp}
		id, event := make([]byte, 0, 128), 0
		switch {
		case windowed:
			id = windows.AppendTuple(appendNumbers(append(id, 'w'), int64(e.Start), int64(e.Timestamp)), e.keys...)
		case ofRows:
			id = appendNumbers(append(id, 'r'), int64(e.Timestamp), int64(e.RowID))
		default:
			id = appendNumbers(append(id, 'o'), int64(e.envelope.Partition), e.envelope.Offset)
			call.Clock, event = e.envelope.Enqueued, e.envelope.Event
		}
		call.Row = hash64(id)
		id = appendNumbers(id, int64(event), place)
		for _, i := range applies {
			id = windows.AppendTuple(id, e.elementKey(i))
		}
		call.Seed = hash64(id)
		v, err := e.Functions.Call(call)
		*call = UserCall{} // the arguments refer to the record
		if err != nil {
			// The record of a step is printed as its whole SELECT, which would bury the exception.
			e.refuse(syntax.ClipTo(syntax.PrintExpr(x), 80), err.Error())
			return windows.Value{}
		}
		if !e.copies(&v) {
			return windows.Value{}
		}
		return v
	}
}

func appendNumbers(dst []byte, numbers ...int64) []byte {
	for _, n := range numbers {
		dst = binary.BigEndian.AppendUint64(dst, uint64(n))
	}
	return dst
}

// hash64 must never change: replays depend on it.
func hash64(b []byte) uint64 {
	sum := sha256.Sum256(b)
	return binary.BigEndian.Uint64(sum[:])
}

// filter compiles the condition of WHERE or HAVING. In a script with user functions, a part of an
// AND is evaluated only if the parts before it are true. The conditions of steps are joined by AND,
// and a function must not see, and throw on, a record that an earlier step has filtered out. The same
// holds in PostgreSQL's dialect, where a failed cast ends the query.
func (c *compiler) filter(x syntax.Expr) (condition, error) {
	and, ok := x.(*syntax.BinaryExpr)
	if !ok || and.Op != "AND" || (len(c.o.Functions) == 0 && c.o.Postgres == nil) || c.checking || c.stepColumns[x] != "" {
		return c.condition(x)
	}
	if _, grouped := c.grouped(x); grouped {
		return c.condition(x)
	}
	a, err := c.filter(and.X)
	if err != nil {
		return a, err
	}
	b, err := c.filter(and.Y)
	f, g := a.eval, b.eval
	return condition{func(e *Env) tri { return triOf(f(e) == isTrue && g(e) == isTrue) }, min(a.on, b.on)}, err
}
