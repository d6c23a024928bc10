package syntax

import (
	"cmp"
	"slices"
	"strings"

	"github.com/gemello/gemello/windows"
	"github.com/gemello/gemello/windows/errkind"
)

// This file has the syntax of the calls that only the binder knows: see package library.

// The names of such calls.
const (
	OperatorPrefix = "operator " // and the symbol
	Subscript      = "element of"
	ArrayOfValues  = "array of"
	LikeEscape     = "like escape"
	// Quantified is x = ANY(array) and the like. It takes x, the array, the operator, and true for ALL.
	Quantified = "compare with elements"
	// An aggregate skips NULL, so json_agg and json_object_agg collect their arguments in arrays. Flattened makes
	// one array of those, and Paired makes an object.
	Flattened, Paired = "json_agg of", "json_object_agg of"

	GapFill = "TIME_BUCKET_GAPFILL"
	Mode    = "MODE"
)

// Statistics are the aggregates of two variables.
var Statistics = []string{"CORR", "COVAR_POP", "COVAR_SAMP", "REGR_SLOPE", "REGR_INTERCEPT", "REGR_R2", "REGR_COUNT"}

// isBoundAggregate reports whether a name in upper case is that of an aggregate which the binder computes from others.
func isBoundAggregate(name string) bool { return name == Mode || slices.Contains(Statistics, name) }

// parameterNames are those of the functions that take name => value, or name := value.
var parameterNames = map[string][]string{
	GapFill:         {"BUCKET_WIDTH", "TS", "TIMEZONE", "START", "FINISH"},
	"MAKE_INTERVAL": {"YEARS", "MONTHS", "WEEKS", "DAYS", "HOURS", "MINS", "SECS"},
	"INCREASE":      {"COUNTER", "LARGEST_STEP", "MODULUS", "BACKWARDS"},
	"LOCF":          {"VALUE", "PREV", "TREAT_NULL_AS_MISSING"},
}

func (p *parser) isNamedArgument(c *Call) bool {
	takesNames := p.finite || EqualNames(c.Name, "INCREASE")
	return takesNames && isName(p.peek()) && (p.ahead(1).Is(":=") || (p.ahead(1).Is("=") && p.ahead(2).Is(">")))
}

// namedArguments reads the remaining arguments of a call, and the closing bracket. The missing ones are NULL.
func (p *parser) namedArguments(c *Call) (err error) {
	names, given := parameterNames[strings.ToUpper(c.Name)], len(c.Args)
	for len(c.Args) < len(names) {
		c.Args = append(c.Args, &Literal{Pos: c.Pos})
	}
	for more := true; more; more = err == nil && p.symbol(",") {
		t := p.peek()
		i := slices.Index(names, strings.ToUpper(t.Text))
		if i < given || !p.isNamedArgument(c) {
			expected := "the arguments in their order, without names"
			if given < len(names) {
				expected = "one of " + strings.ToLower(strings.Join(names[given:], ", "))
			}
			return ErrorAt(t.Pos, expected, "%s has no further argument named %s", Clip(c.Name), Clip(t.Text))
		}
		p.at++
		if !p.symbol(":=") {
			p.at += 2
		}
		c.Args[i], err = p.expr()
		if truth, ok := c.Args[i].(*Literal); ok {
			c.Args[i] = truth.Plain()
		}
	}
	return cmp.Or(err, p.needSymbol(")"))
}

// trimArguments reads the arguments of TRIM([BOTH | LEADING | TRAILING] [characters] FROM text), or a plain list.
func (p *parser) trimArguments(c *Call) (err error) {
	c.Name = "btrim"
	if name := map[string]string{"BOTH": "btrim", "LEADING": "ltrim", "TRAILING": "rtrim"}[p.peek().Upper()]; name != "" && !p.ahead(1).Is(")") {
		c.Name = name
		p.at++
	}
	if !p.is("FROM") {
		c.Args, err = p.exprs()
	}
	if err == nil && p.word("FROM") {
		var text []Expr
		text, err = p.exprs()
		c.Args = append(text, c.Args...)
	}
	return cmp.Or(err, p.needSymbol(")"))
}

// like reads what follows LIKE or ILIKE. test returns the condition on x for one pattern.
func (p *parser) like(x Expr, test func(pattern Expr) Expr) (Expr, error) {
	at, all := p.peek().Pos, p.is("ALL")
	if !p.ahead(1).Is("(") || (!all && !p.is("ANY") && !p.is("SOME")) {
		pattern, err := p.likePattern()
		return test(pattern), err
	}
	p.at++
	array, err := p.operand()
	if err != nil {
		return nil, err
	}
	if c, ok := array.(*Call); ok && ArrayConversion(c) == TypeText.Array() {
		array = c.Args[0]
	}
	if c, _ := array.(*Call); !p.postgres || (LiteralOf(array) == nil && (c == nil || c.Name != ArrayOfValues)) {
		return nil, ErrorOf(errkind.NotSupported, at, "ARRAY[…] or a parameter in PostgreSQL's dialect, or several conditions with OR",
			"LIKE with ANY or ALL is not supported for these patterns")
	}
	patterns, err := p.writtenElements(array)
	if len(patterns) == 0 { // NULL and the empty array give the same result for all operators
		return CallOf(at, Quantified, TextAt(at, ""), CallOf(at, Conversion(TypeText.Array()), array), TextAt(at, "="), &Literal{Pos: at, Value: windows.BitOf(all)}), err
	}
	y := test(patterns[0])
	for i := 1; i < len(patterns) && err == nil; i++ {
		y, err = &BinaryExpr{at, map[bool]string{false: "OR", true: "AND"}[all], y, test(patterns[i])}, p.again(x)
	}
	return y, err
}

// likePattern reads the pattern of LIKE, with any ESCAPE.
func (p *parser) likePattern() (Expr, error) {
	pattern, err := p.value(p.concatenation)
	if err != nil || !p.postgres || p.ahead(1).Kind != TokenString || !p.word("ESCAPE") {
		return pattern, err
	}
	escape, err := p.concatenation()
	return CallOf(pattern.Position(), LikeEscape, pattern, escape), err
}

// array reads ARRAY[a, b] or ARRAY(SELECT …).
func (p *parser) array() (_ Expr, err error) {
	c := CallOf(p.take().Pos, ArrayOfValues)
	if !p.symbol("[") {
		return p.subquery(c.Pos, ArraySubquery)
	}
	if !p.isSymbol("]") {
		c.Args, err = p.exprs()
	}
	return c, cmp.Or(err, p.needSymbol("]"))
}

// likeOperators are the symbols that stand for LIKE.
var likeOperators = map[string][]string{"~~": {"LIKE"}, "~~*": {"ILIKE"}, "!~~": {"NOT", "LIKE"}, "!~~*": {"NOT", "ILIKE"}}

// usualSpelling replaces the forms that tools generate, such as OPERATOR(pg_catalog.~~), with those that people
// write. It also drops a system schema before a function, and before the table of a column.
func usualSpelling(tokens []Token) (usual []Token) {
	for i := 0; i < len(tokens); i++ {
		t := tokens[i]
		switch rest := tokens[i+1:]; {
		case len(rest) > 4 && t.Upper() == "OPERATOR" && rest[0].Is("(") && isSystemSchema(rest[1].Text) && rest[2].Is(".") && rest[4].Is(")"):
			t = rest[3]
			i += 5
		case len(rest) > 2 && isSystemSchema(t.Text) && rest[0].Is(".") && (rest[2].Is("(") || rest[2].Is(".")):
			t = rest[1]
			i += 2
		}
		if t.Kind != TokenSymbol || likeOperators[t.Text] == nil {
			usual = append(usual, t)
			continue
		}
		for _, word := range likeOperators[t.Text] {
			usual = append(usual, Token{Kind: TokenName, Text: word, Pos: t.Pos})
		}
	}
	return usual
}

func isSystemSchema(name string) bool {
	return EqualNames(name, "pg_catalog") || EqualNames(name, "information_schema")
}
