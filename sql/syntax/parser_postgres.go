package syntax

import (
	"cmp"
	"slices"
	"strings"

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

// nullTests reads a predicate, and each ISNULL or NOTNULL after it. In gemello's dialect, those words are aliases.
func (p *parser) nullTests() (Expr, error) {
	x, err := p.predicate()
	if !p.postgres {
		return x, err
	}

	for err == nil && (p.is("ISNULL") || p.is("NOTNULL")) {
		test := p.take()
		x = &IsNull{test.Pos, x, test.Upper() == "NOTNULL"}
		err = p.node(test.Pos)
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
	test := CallOf(at, "regexp_like", x, pattern)
	if strings.HasSuffix(operator.Text, "*") {
		test.Args = append(test.Args, TextAt(at, "i"))
	}
	p.labels[test] = UnnamedColumn
	return negatedIf(operator.Text[0] == '!', test), nil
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
	case "CURRENT_USER", "SESSION_USER", "CURRENT_ROLE", "CURRENT_SCHEMA", "CURRENT_CATALOG":
		x = CallOf(t.Pos, t.Text)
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
	case (name == "JSON_AGG" || name == "JSONB_AGG") && len(args) == 1:
		c.Name, c.Args = "COLLECT", []Expr{CallOf(c.Pos, "json_build_array", args...)}
		return CallOf(c.Pos, Flattened, c)
	case (name == "JSON_OBJECT_AGG" || name == "JSONB_OBJECT_AGG") && len(args) == 2:
		c.Name, c.Args = "COLLECT", []Expr{CallOf(c.Pos, "json_build_array", args...)}
		return CallOf(c.Pos, Paired, c)
	case name == "CONCAT" && len(args) == 1:
		c.Args = append(args, TextAt(c.Pos, ""))
	case name == "CURRENT_TIMESTAMP" || name == "CLOCK_TIMESTAMP" || name == "STATEMENT_TIMESTAMP" || name == "TRANSACTION_TIMESTAMP":
		if c.Name = ""; len(args) == 1 && LiteralOf(args[0]) != nil && LiteralOf(args[0]).Value.Bigint() < microsecondDigits {
			return roundedTime(c.Pos, p.now(c.Pos), max(LiteralOf(args[0]).Value.Bigint(), 0))
		}
		return p.now(c.Pos)
	}
	return c
}

// ArrayConversion returns the type of a cast such as x::text[], and TypeUnknown for any other call.
func ArrayConversion(x *Call) Type {
	if strings.HasSuffix(x.Name, "[]") {
		for element := range Type(len(typeInfos)) {
			if x.Name == Conversion(element.Array()) {
				return element.Array()
			}
		}
	}
	return TypeUnknown
}

// elementsPerNode lets a client pass thousands of IDs. Unlike operators, elements add no depth to a script.
const elementsPerNode = 8

// writtenElements returns the elements of ARRAY[a, b], of '{a,b}' or of a parameter that has a value. It returns
// none for any other array.
func (p *parser) writtenElements(array Expr) ([]Expr, error) {
	switch x := array.(type) {
	case *Call:
		if x.Name == ArrayOfValues {
			return x.Args, nil
		}
		if to := ArrayConversion(x).Element(); to != TypeUnknown {
			list, err := p.writtenElements(x.Args[0])
			for i := range list {
				list[i] = p.converted(x.Pos, list[i], castTarget{Type: to, kind: to.Kind()})
			}
			return list, err
		}
	case *Literal:
		if n := p.Parameters[x]; n > 0 {
			p.Arrays = append(p.Arrays, n)
		}
		list, err := ElementsOf(x)
		p.nodes += len(list) / elementsPerNode
		return list, cmp.Or(err, p.node(x.Pos))
	}
	return nil, nil
}

// ElementsOf returns the elements of a constant array, or of its text such as {a,"b c"}.
func ElementsOf(array *Literal) (list []Expr, err error) {
	elements := array.Value.Array()
	if kind := array.Value.Kind(); kind != windows.Array && kind != windows.Null {
		var ok bool
		if elements, ok = parseArray(array.Value.Str()); !ok {
			return nil, ErrorAt(array.Pos, "an array such as '{a,b}'", "the value is not an array with one dimension")
		}
	}
	for _, v := range elements {
		list = append(list, &Literal{Pos: array.Pos, Value: v})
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
		case (text[i] == '{' || text[i] == '}') && !inQuotes:
			return nil, false
		case inQuotes || !quoted:
			element = append(element, text[i])
		}
	}
	return elements, !inQuotes
}
