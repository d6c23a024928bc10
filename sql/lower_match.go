package sql

import (
	"fmt"
	"slices"
	"strings"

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
	clause  *matchClause
	query   *selectStmt // reads the source, and selects the keys
	carrier *carrier
	plan    Match

	conditions map[int]expr   // by variable
	arguments  []expr         // by register
	names      []string       // of the registers' columns
	registers  map[string]int // by what they compute
	defining   int            // the variable whose condition is being lowered; AnyVariable in MEASURES
}

// lowerMatch expands the query that parser.matchRecognize has made.
func (u *compilation) lowerMatch(typed *selectStmt) ([]*selectStmt, error) {
	u.usesNew("MATCH_RECOGNIZE")
	if err := u.requires(windows.Rules5, typed.pos, "MATCH_RECOGNIZE"); err != nil {
		return nil, err
	}
	l := &matchLowering{compilation: u, clause: typed.match, conditions: map[int]expr{}, registers: map[string]int{}}
	var err error
	if l.plan.Duration, err = spanTicks(l.clause.limit, 1); err != nil {
		return nil, err
	}
	if err := u.buildPlaces(&l.plan, l.clause.pattern); err != nil {
		return nil, err
	}
	if err := l.readSource(typed); err != nil {
		return nil, err
	}
	l.lowerConditions()
	rest := &selectStmt{pos: typed.pos, from: &sourceItem{pos: l.query.from.pos, name: l.query.from.name}, items: l.lowerMeasures()}
	if len(l.names) > maxRegisters {
		return nil, errorAt(typed.pos, "", "MATCH_RECOGNIZE remembers more than %d different values of a match; use fewer columns and aggregates", maxRegisters)
	}
	node, err := u.operate(typed.pos, l.plan.Keys, []*carrier{l.carrier}, l.names, l.operator)
	if err != nil {
		return nil, err
	}
	return u.expand(rest.reading(node))
}

// readSource starts the carrier with the keys.
func (l *matchLowering) readSource(typed *selectStmt) error {
	if l.isTable(typed.from) {
		return errorAt(typed.pos, "", "reference data has no time, so MATCH_RECOGNIZE cannot read it; join it with a stream in an earlier step")
	}
	from, err := l.named(typed.from)
	if err != nil {
		return err
	}
	q := &selectStmt{pos: typed.pos, from: from}
	for _, key := range l.clause.partition {
		q.items = append(q.items, selectItem{pos: key.position(), expr: key})
	}
	all := *q // prepare numbers the calls of user functions
	all.items = slices.Concat(q.items, l.clause.measures, l.clause.defines)
	if _, err := l.prepare(&all, l.stepOf(q)); err != nil {
		return err
	}
	if l.query, err = l.resolve(q); err != nil {
		return err
	}
	l.carrier, l.plan.Keys = l.compilation.carrier(l.query, ""), len(q.items)
	for _, key := range l.query.items {
		l.carrier.key(key.expr)
	}
	return nil
}

// lowerConditions lowers DEFINE. It comes first, so that the deciding registers do.
func (l *matchLowering) lowerConditions() {
	for _, d := range l.clause.defines {
		switch l.defining = l.plan.variable(d.alias); {
		case l.defining == AnyVariable:
			l.refuse(d.pos, "DEFINE has the variable %s, which is not in PATTERN; correct the name, or remove the definition", clip(d.alias))
		case l.conditions[l.defining] != nil:
			l.refuse(d.pos, "the variable %s is defined twice; combine the conditions with AND or OR", clip(d.alias))
		default:
			l.conditions[l.defining], l.plan.Variables[l.defining].text = l.ofMatch(d.expr), printExpr(d.expr)
		}
	}
	l.defining, l.plan.Deciding = AnyVariable, len(l.names)
}

// lowerMeasures returns the columns of a match.
func (l *matchLowering) lowerMeasures() (items []selectItem) {
	taken := func(name string) bool {
		return slices.ContainsFunc(items, func(i selectItem) bool { return equalNames(i.alias, name) })
	}
	for _, m := range l.clause.measures {
		if taken(m.alias) {
			l.refuse(m.pos, "two measures are named %s; rename one of them", clip(m.alias))
			continue
		}
		items = append(items, selectItem{pos: m.pos, alias: m.alias, expr: l.ofMatch(m.expr)})
	}
	for _, key := range l.query.items {
		if _, isColumn := key.expr.(*columnRef); isColumn && l.clause.showsKeys && !taken(key.alias) {
			items = append(items, selectItem{pos: key.pos, alias: key.alias, expr: l.carrier.carried(key.expr)})
		}
	}
	return items
}

// refuse reports a fault. It returns NULL, with which the rest of the clause can still be checked.
func (l *matchLowering) refuse(at Pos, format string, args ...any) expr {
	l.faults.add(errorAt(at, "", format, args...))
	return &literal{Pos: at}
}

// registerKind returns the kind of register that a call asks for, or "".
func registerKind(f *call) RegisterKind {
	switch kind := RegisterKind(strings.ToUpper(f.name)); kind {
	case RegisterFirst, RegisterLast, RegisterMin, RegisterMax, RegisterCount, RegisterSum, RegisterAvg, RegisterClassifier:
		return kind
	}
	return ""
}

// ofMatch rewrites a condition or a measure into an expression over the operator's rows.
func (l *matchLowering) ofMatch(x expr) expr {
	y, _ := rewriteWhole(x, func(x expr) (expr, bool) {
		switch x := x.(type) {
		case *corrected:
			return l.ofMatch(x.now), true
		case *columnRef:
			return l.register(x, RegisterLast, x), true
		case *call:
			switch {
			case equalNames(x.name, "PREV"), equalNames(x.name, "GetMetadataPropertyValue"):
				return l.register(x, RegisterLast, x), true
			case registerKind(x) != "" || isAnalytic(x) || aggregates(x):
				return l.aggregate(x), true
			}
		}
		return nil, false
	}, keepColumn)
	return y
}

// aggregate returns what stands for a call that looks at several rows.
func (l *matchLowering) aggregate(f *call) expr {
	switch kind := registerKind(f); {
	case f.over != nil || f.distinct:
		return l.refuse(f.Pos, "OVER and DISTINCT cannot be used inside MATCH_RECOGNIZE; compute %s in an earlier step", analyticName(f))
	case kind == "":
		return l.refuse(f.Pos, "%s cannot be used inside MATCH_RECOGNIZE; use FIRST, LAST, MIN, MAX, COUNT, SUM, AVG or PREV", analyticName(f))
	case kind == RegisterClassifier && (f.star || len(f.args) > 0 || l.defining != AnyVariable):
		return l.refuse(f.Pos, "Classifier() takes no arguments, and can be used only in MEASURES")
	case kind == RegisterClassifier, kind == RegisterCount && f.star:
		return l.register(f, kind, &literal{f.Pos, windows.BigintOf(1)})
	case f.star || len(f.args) != 1:
		return l.refuse(f.Pos, "%s takes one argument inside MATCH_RECOGNIZE, as in %[1]s(A.temp); for the previous row, write PREV(A.temp)", kind)
	default:
		return l.register(f, kind, f.args[0])
	}
}

// register returns what stands for an aggregate of an argument, and adds a register if that is needed.
func (l *matchLowering) register(typed expr, kind RegisterKind, argument expr) expr {
	at, text := typed.position(), clip(printExpr(typed))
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
	lifted := l.carrier.lift(ofSource, func(x expr) (expr, bool) {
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
			l.warnings = append(l.warnings, Warning{at, fmt.Sprintf("%s sees no rows, because %s never comes before %s in PATTERN; move the comparison into the condition of the later variable",
				text, clip(l.plan.Variables[variable].Name), clip(l.plan.Variables[l.defining].Name))})
		}
	}
	if len(columnPath(typed)) > 0 && variable == AnyVariable {
		text = "LAST(" + text + ")" // the carrier's column has the plain name
	}
	identity := fmt.Sprint(kind, " ", variable, " ", l.query.identity(lifted))
	if _, known := l.registers[identity]; !known {
		l.registers[identity] = len(l.names)
		l.names, l.arguments = append(l.names, l.carrier.name(text)), append(l.arguments, lifted)
		l.plan.Registers = append(l.plan.Registers, MatchRegister{Kind: kind, Variable: variable, AsText: castsToText(lifted), Text: text})
	}
	return rowColumn(at, l.names[l.registers[identity]])
}

// isKey reports whether an expression is a key, and every match has a row of the variable.
func (l *matchLowering) isKey(x expr, variable int) bool {
	at, known := l.carrier.byText[l.carrier.identity(x)]
	return known && at < l.plan.Keys && (variable == AnyVariable || !l.clause.pattern.canOmit(l.plan.Variables[variable].Name))
}

// ofRow rewrites an expression over one row of a match into an expression over the source. It appends
// the variable of each column to variables.
func (l *matchLowering) ofRow(x expr, variables *[]int) expr {
	y, _ := rewriteWhole(x, func(x expr) (expr, bool) {
		switch x := x.(type) {
		case *corrected:
			return l.ofRow(x.now, variables), true
		case *columnRef:
			column, variable := l.column(x)
			*variables = append(*variables, variable)
			return column, true
		case *call:
			switch {
			case equalNames(x.name, "PREV"):
				return l.previous(x, variables), true
			case registerKind(x) != "" || isAnalytic(x) || aggregates(x):
				return l.refuse(x.Pos, "%s cannot be used inside another aggregate or PREV; pass a column such as A.temp instead", analyticName(x)), true
			case equalNames(x.name, "GetMetadataPropertyValue") && len(x.args) > 0:
				if path := columnPath(x.args[0]); len(path) == 1 {
					*variables = append(*variables, l.plan.variable(path[0]))
				}
			}
		}
		return nil, false
	}, keepColumn)
	return y
}

// column splits a name such as A.temp into the column of the source and the variable.
func (l *matchLowering) column(x *columnRef) (expr, int) {
	path, variable := x.path, AnyVariable
	if len(path) > 1 {
		switch variable = l.plan.variable(path[0]); {
		case variable != AnyVariable && path[1] == wholeRow:
			return &literal{x.Pos, windows.BigintOf(1)}, variable
		case path[1] == wholeRow:
			return l.refuse(x.Pos, "the variable %s is not in PATTERN; correct the name, or write COUNT(*)", clip(path[0])), variable
		case variable != AnyVariable, l.query.from.isCalled(path[0]):
			path = l.afterAlias(path)
		case !isTwin(path):
			l.warnings = append(l.warnings, Warning{x.Pos, clip(path[0]) + " is not a variable of PATTERN, so it is read as a column; correct the name, or write a variable before it"})
		}
	}
	return &columnRef{Pos: x.Pos, path: path, own: true}, variable
}

// previous returns the LAG that stands for PREV.
func (l *matchLowering) previous(f *call, variables *[]int) expr {
	if n := len(f.args); n == 0 || n > 2 || f.over != nil || f.distinct || len(columnPath(f.args[0])) == 0 {
		return l.refuse(f.Pos, "PREV takes a column and an optional number of rows, as in PREV(A.temp) or PREV(A.temp, 2)")
	}
	over := &overClause{pos: f.Pos, limit: &l.clause.limit}
	for _, key := range l.query.items {
		over.partition = append(over.partition, key.expr)
	}
	return &call{Pos: f.Pos, name: "LAG", args: append([]expr{l.ofRow(f.args[0], variables)}, f.args[1:]...), over: over}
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
