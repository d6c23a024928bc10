package sql

import (
	"fmt"
	"slices"
	"strings"

	"github.com/gemello/gemello/sql/syntax"
	"github.com/gemello/gemello/windows"
)

// maxRegisters bounds the different aggregates of one MATCH_RECOGNIZE.
const maxRegisters = 128

// matchLowering lowers MATCH_RECOGNIZE:
//
//	devices MATCH_RECOGNIZE (… PARTITION BY deviceId MEASURES MAX(B.v) - A.v AS rise PATTERN (A B+) DEFINE B AS B.v > A.v)
//
// becomes
//
//	carrier    SELECT deviceId, v FROM devices
//	operator   has the registers [A.v] and [MAX(B.v)], and the condition v > [A.v] for B
//	rest       SELECT [MAX(B.v)] - [A.v] AS rise FROM (the operator)
//
// A column outside of an aggregate means LAST of that column. PREV becomes a LAG in the carrier.
//
// Why the carrier does not compute the arguments of aggregates: an argument such as CAST(B.v AS float)
// may fail on the rows of other variables, and the pattern would then never see those rows.
type matchLowering struct {
	*compilation
	clause  *syntax.MatchClause
	query   *syntax.Select // reads the source, and selects the keys
	carrier *carrier
	plan    Match

	conditions map[int]syntax.Expr // by variable
	arguments  []syntax.Expr       // by register
	names      []string            // of the registers' columns
	registers  map[string]int      // by what they compute
	defining   int                 // the variable whose condition is being lowered; AnyVariable in MEASURES
}

// lowerMatch expands the query that parser.matchRecognize has made.
func (u *compilation) lowerMatch(typed *syntax.Select) ([]*syntax.Select, error) {
	l := &matchLowering{compilation: u, clause: typed.Match, conditions: map[int]syntax.Expr{}, registers: map[string]int{}}
	var err error
	if l.plan.Duration, err = spanTicks(l.clause.Limit, 1); err != nil {
		return nil, err
	}
	if err := u.buildPlaces(&l.plan, l.clause.Pattern); err != nil {
		return nil, err
	}
	if err := l.readSource(typed); err != nil {
		return nil, err
	}
	l.lowerConditions()
	rest := &syntax.Select{Pos: typed.Pos, From: &syntax.SourceItem{Pos: l.query.From.Pos, Name: l.query.From.Name}, Items: l.lowerMeasures()}
	if len(l.names) > maxRegisters {
		return nil, syntax.ErrorAt(typed.Pos, "", "MATCH_RECOGNIZE remembers more than %d different values of a match; use fewer columns and aggregates", maxRegisters)
	}
	node, err := u.operate(typed.Pos, l.plan.Keys, []*carrier{l.carrier}, l.names, l.operator)
	if err != nil {
		return nil, err
	}
	return u.expand(readingFrom(rest, node))
}

// readSource starts the carrier with the keys.
func (l *matchLowering) readSource(typed *syntax.Select) error {
	if l.isTable(typed.From) {
		return syntax.ErrorAt(typed.Pos, "", "reference data has no time, so MATCH_RECOGNIZE cannot read it; join it with a stream in an earlier step")
	}
	from, err := l.named(typed.From)
	if err != nil {
		return err
	}
	q := &syntax.Select{Pos: typed.Pos, From: from}
	for _, key := range l.clause.Partition {
		q.Items = append(q.Items, syntax.SelectItem{Pos: key.Position(), Expr: key})
	}
	all := *q // prepare numbers the calls of user functions
	all.Items = slices.Concat(q.Items, l.clause.Measures, l.clause.Defines)
	if _, err := l.prepare(&all, l.stepOf(q)); err != nil {
		return err
	}
	if l.query, err = l.resolve(q); err != nil {
		return err
	}
	l.carrier, l.plan.Keys = l.compilation.carrier(l.query, ""), len(q.Items)
	for _, key := range l.query.Items {
		l.carrier.key(key.Expr)
	}
	return nil
}

// lowerConditions lowers DEFINE. It comes first, so that the deciding registers do.
func (l *matchLowering) lowerConditions() {
	for _, d := range l.clause.Defines {
		switch l.defining = l.plan.variable(d.Alias); {
		case l.defining == AnyVariable:
			l.refuse(d.Pos, "DEFINE has the variable %s, which is not in PATTERN; correct the name, or remove the definition", syntax.Clip(d.Alias))
		case l.conditions[l.defining] != nil:
			l.refuse(d.Pos, "the variable %s is defined twice; combine the conditions with AND or OR", syntax.Clip(d.Alias))
		default:
			l.conditions[l.defining], l.plan.Variables[l.defining].text = l.ofMatch(d.Expr), syntax.PrintExpr(d.Expr)
		}
	}
	l.defining, l.plan.Deciding = AnyVariable, len(l.names)
}

// lowerMeasures returns the columns of a match.
func (l *matchLowering) lowerMeasures() (items []syntax.SelectItem) {
	taken := func(name string) bool {
		return slices.ContainsFunc(items, func(i syntax.SelectItem) bool { return syntax.EqualNames(i.Alias, name) })
	}
	for _, m := range l.clause.Measures {
		if taken(m.Alias) {
			l.refuse(m.Pos, "two measures are named %s; rename one of them", syntax.Clip(m.Alias))
			continue
		}
		items = append(items, syntax.SelectItem{Pos: m.Pos, Alias: m.Alias, Expr: l.ofMatch(m.Expr)})
	}
	for _, key := range l.query.Items {
		if _, isColumn := key.Expr.(*syntax.ColumnRef); isColumn && l.clause.ShowsKeys && !taken(key.Alias) {
			items = append(items, syntax.SelectItem{Pos: key.Pos, Alias: key.Alias, Expr: l.carrier.carried(key.Expr)})
		}
	}
	return items
}

// refuse reports a fault. It returns NULL, with which the rest of the clause can still be checked.
func (l *matchLowering) refuse(at syntax.Pos, format string, args ...any) syntax.Expr {
	l.faults.add(syntax.ErrorAt(at, "", format, args...))
	return &syntax.Literal{Pos: at}
}

// registerKind returns the kind of register that a call asks for, or "".
func registerKind(f *syntax.Call) RegisterKind {
	switch kind := RegisterKind(strings.ToUpper(f.Name)); kind {
	case RegisterFirst, RegisterLast, RegisterMin, RegisterMax, RegisterCount, RegisterSum, RegisterAvg, RegisterClassifier:
		return kind
	}
	return ""
}

// ofMatch rewrites a condition or a measure into an expression over the operator's rows.
func (l *matchLowering) ofMatch(x syntax.Expr) syntax.Expr {
	y, _ := syntax.RewriteWhole(x, func(x syntax.Expr) (syntax.Expr, bool) {
		switch x := x.(type) {
		case *syntax.Literal:
			return x.Plain(), true
		case *syntax.ColumnRef:
			return l.register(x, RegisterLast, x), true
		case *syntax.Call:
			switch {
			case syntax.EqualNames(x.Name, "PREV"), syntax.EqualNames(x.Name, "GetMetadataPropertyValue"):
				return l.register(x, RegisterLast, x), true
			case registerKind(x) != "" || syntax.IsAnalytic(x) || syntax.IsAggregate(x):
				return l.aggregate(x), true
			}
		}
		return nil, false
	}, syntax.KeepColumn)
	return y
}

// aggregate returns what stands for a call that looks at several rows.
func (l *matchLowering) aggregate(f *syntax.Call) syntax.Expr {
	switch kind := registerKind(f); {
	case f.Over != nil || f.Distinct:
		return l.refuse(f.Pos, "OVER and DISTINCT cannot be used inside MATCH_RECOGNIZE; compute %s in an earlier step", analyticName(f))
	case kind == "":
		return l.refuse(f.Pos, "%s cannot be used inside MATCH_RECOGNIZE; use FIRST, LAST, MIN, MAX, COUNT, SUM, AVG or PREV", analyticName(f))
	case kind == RegisterClassifier && (f.Star || len(f.Args) > 0 || l.defining != AnyVariable):
		return l.refuse(f.Pos, "Classifier() takes no arguments, and can be used only in MEASURES")
	case kind == RegisterClassifier, kind == RegisterCount && f.Star:
		return l.register(f, kind, &syntax.Literal{Pos: f.Pos, Value: windows.BigintOf(1)})
	case f.Star || len(f.Args) != 1:
		return l.refuse(f.Pos, "%s takes one argument inside MATCH_RECOGNIZE, as in %[1]s(A.temp); for the previous row, write PREV(A.temp)", kind)
	default:
		return l.register(f, kind, f.Args[0])
	}
}

// register returns what stands for an aggregate of an argument, and adds a register if that is needed.
func (l *matchLowering) register(typed syntax.Expr, kind RegisterKind, argument syntax.Expr) syntax.Expr {
	at, text := typed.Position(), syntax.Clip(syntax.PrintExpr(typed))
	var variables []int
	ofSource := l.ofRow(argument, &variables)
	variable := AnyVariable
	if variables = slices.Compact(variables); len(variables) > 1 {
		return l.refuse(at, "%s mixes the rows of different pattern variables; write the same variable before each of its columns", text)
	} else if len(variables) == 1 {
		variable = variables[0]
	}
	if l.defining == AnyVariable && (kind == RegisterFirst || kind == RegisterLast) && l.isKey(ofSource, variable) {
		return l.carrier.carried(ofSource) // a later step that groups by this measure needs no shuffle
	}
	lifted := l.carrier.lift(ofSource, func(x syntax.Expr) (syntax.Expr, bool) {
		if isAnalyticExpr(x) {
			return l.carrier.carried(x), true
		}
		return nil, false
	})
	if l.defining != AnyVariable {
		if kind == RegisterLast && (variable == l.defining || variable == AnyVariable) {
			return lifted // the current row
		}
		l.plan.Variables[l.defining].Remembers = true
		if variable != AnyVariable && variable != l.defining && !l.plan.precedes(variable, l.defining) {
			l.warnings = append(l.warnings, syntax.WarningAt(at, fmt.Sprintf("%s sees no rows, because %s never comes before %s in PATTERN; move the comparison into the condition of the later variable",
				text, syntax.Clip(l.plan.Variables[variable].Name), syntax.Clip(l.plan.Variables[l.defining].Name))))
		}
	}
	name := syntax.Clip(syntax.PrintAsName(typed))
	if len(syntax.ColumnPath(typed)) > 0 && variable == AnyVariable {
		text, name = "LAST("+text+")", "LAST("+name+")" // the carrier's column has the plain name
	}
	identity := fmt.Sprint(kind, " ", variable, " ", identityIn(l.query, lifted))
	if _, known := l.registers[identity]; !known {
		l.registers[identity] = len(l.names)
		l.names, l.arguments = append(l.names, l.carrier.name(name)), append(l.arguments, lifted)
		l.plan.Registers = append(l.plan.Registers, MatchRegister{Kind: kind, Variable: variable, AsText: castsToText(lifted), Text: text})
	}
	return rowColumn(at, l.names[l.registers[identity]])
}

// isKey reports whether an expression is a key, and every match has a row of the variable.
func (l *matchLowering) isKey(x syntax.Expr, variable int) bool {
	at, known := l.carrier.byText[l.carrier.identity(x)]
	return known && at < l.plan.Keys && (variable == AnyVariable || !l.clause.Pattern.CanOmit(l.plan.Variables[variable].Name))
}

// ofRow rewrites an expression over one row of a match into an expression over the source. It appends
// the variable of each column to variables.
func (l *matchLowering) ofRow(x syntax.Expr, variables *[]int) syntax.Expr {
	y, _ := syntax.RewriteWhole(x, func(x syntax.Expr) (syntax.Expr, bool) {
		switch x := x.(type) {
		case *syntax.Literal:
			return x.Plain(), true
		case *syntax.ColumnRef:
			column, variable := l.column(x)
			*variables = append(*variables, variable)
			return column, true
		case *syntax.Call:
			switch {
			case syntax.EqualNames(x.Name, "PREV"):
				return l.previous(x, variables), true
			case registerKind(x) != "" || syntax.IsAnalytic(x) || syntax.IsAggregate(x):
				return l.refuse(x.Pos, "%s cannot be used inside another aggregate or PREV; pass a column such as A.temp instead", analyticName(x)), true
			case syntax.EqualNames(x.Name, "GetMetadataPropertyValue") && len(x.Args) > 0:
				if path := syntax.ColumnPath(x.Args[0]); len(path) == 1 {
					*variables = append(*variables, l.plan.variable(path[0]))
				}
			}
		}
		return nil, false
	}, syntax.KeepColumn)
	return y
}

// column splits a name such as A.temp into the column of the source and the variable.
func (l *matchLowering) column(x *syntax.ColumnRef) (syntax.Expr, int) {
	path, variable := x.Path, AnyVariable
	if len(path) > 1 {
		switch variable = l.plan.variable(path[0]); {
		case variable != AnyVariable && path[1] == syntax.WholeRow:
			return &syntax.Literal{Pos: x.Pos, Value: windows.BigintOf(1)}, variable
		case path[1] == syntax.WholeRow:
			return l.refuse(x.Pos, "the variable %s is not in PATTERN; correct the name, or write COUNT(*)", syntax.Clip(path[0])), variable
		case variable != AnyVariable, l.query.From.IsCalled(path[0]):
			path = x.AfterSource()
		case !isTwin(path):
			l.warnings = append(l.warnings, syntax.WarningAt(x.Pos, syntax.Clip(path[0])+" is not a variable of PATTERN, so it is read as a column; correct the name, or write a variable before it"))
		}
	}
	return &syntax.ColumnRef{Pos: x.Pos, Path: path, Own: true}, variable
}

// previous returns the LAG that stands for PREV.
func (l *matchLowering) previous(f *syntax.Call, variables *[]int) syntax.Expr {
	if n := len(f.Args); n == 0 || n > 2 || f.Over != nil || f.Distinct || len(syntax.ColumnPath(f.Args[0])) == 0 {
		return l.refuse(f.Pos, "PREV takes a column and an optional number of rows, as in PREV(A.temp) or PREV(A.temp, 2)")
	}
	over := &syntax.OverClause{Pos: f.Pos, Limit: &l.clause.Limit}
	for _, key := range l.query.Items {
		over.Partition = append(over.Partition, key.Expr)
	}
	return &syntax.Call{Pos: f.Pos, Name: "LAG", Args: append([]syntax.Expr{l.ofRow(f.Args[0], variables)}, f.Args[1:]...), Over: over}
}

// operator compiles the plan. It is called once for each query that reads the matches.
func (l *matchLowering) operator(c *compiler) Operator {
	m := l.plan
	m.Variables, m.Registers, m.Columns = slices.Clone(m.Variables), slices.Clone(m.Registers), len(c.q.outputs)-len(m.Registers)
	for i, argument := range l.arguments {
		m.Registers[i].Argument = c.compileExpr(argument)
		c.q.outputs[m.Columns+i].kind = m.Registers[i].Kind.result(c.kindOf(argument))
	}
	for i := range m.Variables {
		if x := l.conditions[i]; x != nil {
			m.Variables[i].Condition = c.compileCondition(x)
		}
	}
	return &m
}

// result returns the type of a register, given the type of its argument.
func (k RegisterKind) result(argument windows.Kind) windows.Kind {
	switch k {
	case RegisterCount:
		return windows.Bigint
	case RegisterSum:
		return numberKind(argument)
	case RegisterAvg:
		return windows.Float
	case RegisterClassifier:
		return windows.Array
	}
	return argument
}
