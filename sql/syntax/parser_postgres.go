package syntax

import (
	"slices"
	"strings"

	"github.com/gemello/gemello/sql/jsontext"
	"github.com/gemello/gemello/windows"
)

// This file has the syntax that only PostgreSQL's dialect has: see [Options.Postgres].

// columnName takes a name that the query gives to a column. PostgreSQL folds a name without quotes to lower case.
func (p *parser) columnName() string {
	t := p.take()
	if p.postgres && t.Kind == TokenName {
		return strings.ToLower(t.Text)
	}
	return t.Text
}

// qualifiedName reads the name of a table, which may follow those of a database and a schema.
func (p *parser) qualifiedName() (string, error) {
	var path []string
	for more := true; more; more = p.symbol(".") {
		n, err := p.name("a table name")
		if err != nil {
			return "", err
		}
		path = append(path, n.Name)
	}
	if p.isSymbol("-") {
		return "", p.unexpected(`double quotes around a name that contains this character, as in "` + strings.Join(path, ".") + `-…"`)
	}
	if i := slices.IndexFunc(path[:min(2, len(path)-1)], func(name string) bool { return EqualNames(name, "public") }); i >= 0 {
		path = path[i+1:]
	}
	return strings.Join(path, "."), nil
}

// power reads x ^ y, which is a power in PostgreSQL and binds more tightly than a product.
func (p *parser) power() (Expr, error) {
	x, err := p.prefix()
	for err == nil && p.postgres && p.isSymbol("^") {
		at := p.take().Pos
		var y Expr
		if y, err = p.prefix(); err == nil {
			x, err = CallOf(at, "POWER", x, y), p.node(at)
			p.labels[x] = UnnamedColumn
		}
	}
	return x, err
}

// regexTest reads the rest of x ~ pattern, or of ~*, !~ and !~*.
func (p *parser) regexTest(x Expr) (Expr, error) {
	operator := p.take()
	at := operator.Pos
	pattern, err := p.concatenation()
	if err != nil {
		return nil, err
	}
	if !strings.HasSuffix(operator.Text, "*") { // REGEXMATCH ignores case
		pattern = CallOf(at, ConcatOperator, TextAt(at, "(?-i)"), pattern)
	}
	return negatedIf(operator.Text[0] == '!', &BinaryExpr{at, ">", CallOf(at, "REGEXMATCH", x, pattern), IntegerAt(at, 0)}), nil
}

// postgresWord reads a function that has no brackets, or returns nil.
func (p *parser) postgresWord() (x Expr) {
	switch t := p.peek(); t.Upper() {
	case "CURRENT_TIMESTAMP":
		x = p.now(t.Pos)
	case "LOCALTIMESTAMP":
		x = CallOf(t.Pos, Conversion(TypeLocalTimestamp), p.now(t.Pos))
	case "CURRENT_DATE":
		x = CallOf(t.Pos, Conversion(TypeDate), p.now(t.Pos))
	case "CURRENT_TIME", "LOCALTIME":
		x = CallOf(t.Pos, Conversion(TypeTime), p.now(t.Pos))
	case "CURRENT_USER", "SESSION_USER", "CURRENT_SCHEMA", "CURRENT_CATALOG":
		x = p.sessionValue(CallOf(t.Pos, t.Text))
	}
	if x != nil {
		p.at++
	}
	return x
}

// postgresCall is parser.rewritten for the functions that only PostgreSQL's dialect has, or has differently.
func (p *parser) postgresCall(c *Call, name string) Expr {
	switch args := c.Args; {
	case name == "LOG" && len(args) == 1:
		c.Name = "LOG10"
	case name == "LOG" && len(args) == 2:
		c.Args = []Expr{args[1], args[0]}
	case name == "CONCAT" && len(args) == 1:
		c.Args = append(args, TextAt(c.Pos, ""))
	case name == "CURRENT_TIMESTAMP" || name == "CLOCK_TIMESTAMP" || name == "STATEMENT_TIMESTAMP" || name == "TRANSACTION_TIMESTAMP":
		if c.Name = ""; len(args) == 1 && LiteralOf(args[0]) != nil && LiteralOf(args[0]).Value.Bigint() < microsecondDigits {
			return roundedTime(c.Pos, p.now(c.Pos), max(LiteralOf(args[0]).Value.Bigint(), 0))
		}
		return p.now(c.Pos)
	case name == "PG_IS_IN_RECOVERY": // clients ask this to find a primary server
		c.Name = ""
		return &Literal{c.Pos, windows.BitOf(false)}
	default:
		if x := p.sessionValue(c); x != nil {
			c.Name = ""
			return x
		}
	}
	return c
}

// sessionValue returns the value of a call that describes the session, or nil for any other call.
func (p *parser) sessionValue(c *Call) Expr {
	var args []string
	for _, x := range c.Args {
		l, ok := x.(*Literal)
		if !ok {
			return nil
		}
		args = append(args, string(jsontext.AppendText(nil, &l.Value)))
	}
	if session := p.o.Session; session != nil {
		if text, ok := session(strings.ToLower(c.Name), args); ok {
			return &CastExpr{c.Pos, TextAt(c.Pos, text), windows.String, false}
		}
	}
	return nil
}

// arrayElements reads the array of ANY or ALL: ARRAY[a, b], '{a,b}' or a parameter.
func (p *parser) arrayElements() (list []Expr, err error) {
	switch t := p.peek(); {
	case p.is("ARRAY") && p.ahead(1).Is("["):
		if p.at += 2; !p.isSymbol("]") {
			if list, err = p.exprs(); err != nil {
				return nil, err
			}
		}
		err = p.needSymbol("]")
	case t.Kind == TokenString && p.postgres:
		p.at++
		value := windows.StringOf(t.Text)
		if t.parameter > 0 {
			value, p.Arrays = t.variable.Value, append(p.Arrays, t.parameter)
		}
		list, err = p.elementsOf(t.Pos, value)
	default:
		err = p.unexpected("a subquery; for a list of values, write IN (…)")
	}
	if err == nil && p.symbol("::") {
		_, err = p.castType()
	}
	return list, err
}

// elementsOf returns the elements of an array, or of its text such as {a,"b c"}.
func (p *parser) elementsOf(at Pos, array windows.Value) (list []Expr, err error) {
	elements := array.Array()
	if array.IsNull() {
		elements = []windows.Value{{}}
	} else if array.Kind() != windows.Array {
		var ok bool
		if elements, ok = parseArray(array.Str()); !ok {
			return nil, ErrorAt(at, "an array such as '{a,b}'", "the value after ANY or ALL is not an array")
		}
	}
	for _, v := range elements {
		if err := p.node(at); err != nil {
			return nil, err
		}
		list = append(list, &Literal{at, v})
	}
	return list, nil
}

// parseArray reads PostgreSQL's text of an array with one dimension.
func parseArray(text string) (elements []windows.Value, ok bool) {
	text, opens := strings.CutPrefix(strings.TrimSpace(text), "{")
	text, closes := strings.CutSuffix(text, "}")
	if !opens || !closes || strings.TrimSpace(text) == "" {
		return nil, opens && closes
	}
	var element []byte
	quoted, inQuotes := false, false
	for i := 0; i <= len(text); i++ {
		switch {
		case i == len(text) || text[i] == ',' && !inQuotes:
			v := windows.StringOf(string(element))
			if s := strings.TrimSpace(v.Str()); !quoted && EqualNames(s, "NULL") {
				v = windows.Value{}
			} else if !quoted {
				v = windows.StringOf(s)
			}
			elements, element, quoted = append(elements, v), element[:0], false
		case text[i] == '"':
			if inQuotes = !inQuotes; !quoted {
				element, quoted = element[:0], true
			}
		case text[i] == '\\' && i+1 < len(text):
			i++
			element = append(element, text[i])
		case text[i] == '{' && !inQuotes:
			return nil, false
		case inQuotes || !quoted:
			element = append(element, text[i])
		}
	}
	return elements, !inQuotes
}
