package sql

import (
	"slices"
	"strconv"
	"strings"

	"github.com/gemello/gemello/sql/jsontext"
	"github.com/gemello/gemello/windows"
)

// This file has the syntax that only PostgreSQL's dialect has: see [Options.Postgres].

// maxParameters bounds the n of $n.
const maxParameters = maxNodes

// postgresToken reads a token that only PostgreSQL's dialect has, and reports whether the text starts with one.
func (l *lexer) postgresToken(rest string) (t token, ok bool) {
	if !l.o.Postgres {
		return t, false
	}
	t = token{kind: tokSymbol, pos: l.pos()}
	for _, symbol := range [...]string{"[", "]", "!~*", "!~", "~*"} {
		if strings.HasPrefix(rest, symbol) {
			t.text = symbol
			l.advance(len(symbol))
			return t, true
		}
	}
	switch {
	case len(rest) > 1 && rest[0] == '$' && isDigit(rest[1]):
		return l.parameter(rest), true
	case strings.HasPrefix(rest, "E'") || strings.HasPrefix(rest, "e'"):
		return l.escapedString(rest), true
	}
	return t, false
}

// parameter reads $n. A parameter without a value is NULL.
func (l *lexer) parameter(rest string) token {
	t := token{kind: tokString, pos: l.pos(), text: rest[:len(rest)-len(strings.TrimLeft(rest[1:], "0123456789"))], variable: &Variable{}}
	l.advance(len(t.text))
	if t.parameter, _ = strconv.Atoi(t.text[1:]); t.parameter < 1 || t.parameter > maxParameters {
		return invalid(errorAt(t.pos, "$1 to $"+decimal(maxParameters), "there is no parameter %s", clip(t.text)))
	}
	if t.parameter <= len(l.o.Parameters) {
		t.variable.Value = l.o.Parameters[t.parameter-1]
	}
	return t
}

// escapedString reads E'…', which clients write for a text with backslashes.
func (l *lexer) escapedString(rest string) token {
	t := token{kind: tokString, pos: l.pos()}
	var text []byte
	for i := 2; i < len(rest); i++ {
		c := rest[i]
		switch {
		case c == '\'' && !strings.HasPrefix(rest[i+1:], "'"):
			l.advance(i + 1)
			t.text = string(text)
			return t
		case c == '\'':
			i++
		case c == '\\' && i+1 < len(rest):
			i++
			if c = rest[i]; strings.IndexByte("nrtbf", c) >= 0 {
				c = "\n\r\t\b\f"[strings.IndexByte("nrtbf", c)]
			} else if isDigit(c) || c == 'x' || c == 'u' || c == 'U' {
				l.advance(len(rest))
				return invalid(errorAt(t.pos, "the character itself", `the escape \%c is not supported`, c))
			}
		}
		text = append(text, c)
	}
	l.advance(len(rest))
	return invalid(errorAt(t.pos, "a closing quote", "the string is not closed"))
}

// columnName takes a name that the query gives to a column. PostgreSQL folds a name without quotes to lower case.
func (p *parser) columnName() string {
	t := p.take()
	if p.postgres && t.kind == tokName {
		return strings.ToLower(t.text)
	}
	return t.text
}

// qualifiedName reads the name of a table, which may follow those of a database and a schema.
func (p *parser) qualifiedName() (string, error) {
	var path []string
	for more := true; more; more = p.symbol(".") {
		n, err := p.name("a table name")
		if err != nil {
			return "", err
		}
		path = append(path, n.name)
	}
	if p.isSymbol("-") {
		return "", p.unexpected(`double quotes around a name that contains this character, as in "` + strings.Join(path, ".") + `-…"`)
	}
	if i := slices.IndexFunc(path[:min(2, len(path)-1)], func(name string) bool { return equalNames(name, "public") }); i >= 0 {
		path = path[i+1:]
	}
	return strings.Join(path, "."), nil
}

// power reads x ^ y, which is a power in PostgreSQL and binds more tightly than a product.
func (p *parser) power() (expr, error) {
	x, err := p.prefix()
	for err == nil && p.postgres && p.isSymbol("^") {
		at := p.take().pos
		var y expr
		if y, err = p.prefix(); err == nil {
			x, err = callOf(at, "POWER", x, y), p.node(at)
			p.labels[x] = unnamedColumn
		}
	}
	return x, err
}

// regexTest reads the rest of x ~ pattern, or of ~*, !~ and !~*.
func (p *parser) regexTest(x expr) (expr, error) {
	operator := p.take()
	at := operator.pos
	pattern, err := p.concatenation()
	if err != nil {
		return nil, err
	}
	if !strings.HasSuffix(operator.text, "*") { // REGEXMATCH ignores case
		pattern = callOf(at, concatOperator, textAt(at, "(?-i)"), pattern)
	}
	return negatedIf(operator.text[0] == '!', &binaryExpr{at, ">", callOf(at, "REGEXMATCH", x, pattern), integerAt(at, 0)}), nil
}

// postgresWord reads a function that has no brackets, or returns nil.
func (p *parser) postgresWord() (x expr) {
	switch t := p.peek(); t.upper() {
	case "CURRENT_TIMESTAMP":
		x = p.now(t.pos)
	case "LOCALTIMESTAMP":
		x = callOf(t.pos, conversion(TypeLocalTimestamp), p.now(t.pos))
	case "CURRENT_DATE":
		x = callOf(t.pos, conversion(TypeDate), p.now(t.pos))
	case "CURRENT_TIME", "LOCALTIME":
		x = callOf(t.pos, conversion(TypeTime), p.now(t.pos))
	case "CURRENT_USER", "SESSION_USER", "CURRENT_SCHEMA", "CURRENT_CATALOG":
		x = p.sessionValue(callOf(t.pos, t.text))
	}
	if x != nil {
		p.at++
	}
	return x
}

// postgresCall is parser.rewritten for the functions that only PostgreSQL's dialect has, or has differently.
func (p *parser) postgresCall(c *call, name string) expr {
	switch args := c.args; {
	case name == "LOG" && len(args) == 1:
		c.name = "LOG10"
	case name == "LOG" && len(args) == 2:
		c.args = []expr{args[1], args[0]}
	case name == "CONCAT" && len(args) == 1:
		c.args = append(args, textAt(c.Pos, ""))
	case name == "CURRENT_TIMESTAMP" || name == "CLOCK_TIMESTAMP" || name == "STATEMENT_TIMESTAMP" || name == "TRANSACTION_TIMESTAMP":
		if c.name = ""; len(args) == 1 && literalOf(args[0]) != nil && literalOf(args[0]).value.Bigint() < microsecondDigits {
			return roundedTime(c.Pos, p.now(c.Pos), max(literalOf(args[0]).value.Bigint(), 0))
		}
		return p.now(c.Pos)
	case name == "PG_IS_IN_RECOVERY": // clients ask this to find a primary server
		c.name = ""
		return &literal{c.Pos, windows.BitOf(false)}
	default:
		if x := p.sessionValue(c); x != nil {
			c.name = ""
			return x
		}
	}
	return c
}

// sessionValue returns the value of a call that describes the session, or nil for any other call.
func (p *parser) sessionValue(c *call) expr {
	var args []string
	for _, x := range c.args {
		l, ok := x.(*literal)
		if !ok {
			return nil
		}
		args = append(args, string(jsontext.AppendText(nil, &l.value)))
	}
	if session := p.o.Session; session != nil {
		if text, ok := session(strings.ToLower(c.name), args); ok {
			return &castExpr{c.Pos, textAt(c.Pos, text), windows.String, false}
		}
	}
	return nil
}

// arrayElements reads the array of ANY or ALL: ARRAY[a, b], '{a,b}' or a parameter.
func (p *parser) arrayElements() (list []expr, err error) {
	switch t := p.peek(); {
	case p.is("ARRAY") && p.ahead(1).is("["):
		if p.at += 2; !p.isSymbol("]") {
			if list, err = p.exprs(); err != nil {
				return nil, err
			}
		}
		err = p.needSymbol("]")
	case t.kind == tokString && p.postgres:
		p.at++
		value := windows.StringOf(t.text)
		if t.parameter > 0 {
			value, p.arrays = t.variable.Value, append(p.arrays, t.parameter)
		}
		list, err = p.elementsOf(t.pos, value)
	default:
		err = p.unexpected("a subquery; for a list of values, write IN (…)")
	}
	if err == nil && p.symbol("::") {
		_, err = p.castType()
	}
	return list, err
}

// elementsOf returns the elements of an array, or of its text such as {a,"b c"}.
func (p *parser) elementsOf(at Pos, array windows.Value) (list []expr, err error) {
	elements := array.Array()
	if array.IsNull() {
		elements = []windows.Value{{}}
	} else if array.Kind() != windows.Array {
		var ok bool
		if elements, ok = parseArray(array.Str()); !ok {
			return nil, errorAt(at, "an array such as '{a,b}'", "the value after ANY or ALL is not an array")
		}
	}
	for _, v := range elements {
		if err := p.node(at); err != nil {
			return nil, err
		}
		list = append(list, &literal{at, v})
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
			if s := strings.TrimSpace(v.Str()); !quoted && equalNames(s, "NULL") {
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
