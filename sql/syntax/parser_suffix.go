package syntax

import (
	"cmp"
	"slices"
	"strings"

	"github.com/gemello/gemello/windows/errkind"
)

// suffixed reads an operand with the casts, members and subscripts that follow it.
func (p *parser) suffixed() (Expr, error) { return p.withSuffixes("::", "[", "->", "->>", "#>", "#>>") }

// withSuffixes reads an operand and the suffixes that begin with some symbols.
func (p *parser) withSuffixes(symbols ...string) (Expr, error) {
	x, err := p.primary()
	for err == nil && slices.ContainsFunc(symbols, p.isSymbol) {
		t := p.take()
		if err := p.node(t.Pos); err != nil {
			return nil, err
		}
		p.Borrows = true
		label := p.labelOf(x)
		switch t.Text {
		case "::":
			var to castTarget
			to, err = p.castType()
			if x = p.converted(t.Pos, x, to); p.postgres {
				label = cmp.Or(label, to.Type.label())
			}
		case "[":
			x, err = p.element(t.Pos, x)
		case "#>", "#>>":
			var path Expr
			path, err = p.withSuffixes("::", "[")
			x, label = CallOf(t.Pos, OperatorPrefix+t.Text, x, path), ""
		default:
			if x, label, err = p.selected(t.Pos, x); err == nil && t.Text == "->>" {
				x = p.memberText(t.Pos, x)
			}
		}
		p.labels[x] = label
	}
	if err == nil && p.postgres && p.is("COLLATE") && isName(p.ahead(1)) {
		err = p.collation()
	}
	return x, err
}

// selected reads the member or the element after -> or ->>, and returns the member's name, too. Unlike in
// PostgreSQL, a cast after a constant key applies to the member.
func (p *parser) selected(at Pos, x Expr) (y Expr, name string, err error) {
	var key Expr
	switch t := p.peek(); {
	case t.Kind == TokenString && t.parameter == 0:
		y = membersOf(x, p.take().Text)
		if r, ok := x.(*ColumnRef); ok {
			y.(*ColumnRef).Unqualified = r.Unqualified || len(r.Path) == 1
		}
		return y, t.Text, nil
	case t.Kind == TokenNumber:
		key, err = p.numeral(t.Pos, "")
	case !p.postgres:
		return nil, "", p.unexpected("the name of a member in single quotes, or the index of an element")
	case p.ahead(1).Kind == TokenNumber && p.symbol("-"):
		key, err = p.numeral(t.Pos, "-")
	default:
		key, err = p.withSuffixes("::", "[")
	}
	if p.postgres {
		return CallOf(at, OperatorPrefix+"->", x, key), "", err
	}
	return CallOf(at, "GetArrayElement", x, key), "", err
}

// comparedWith returns the right side of a comparison. In x->'state' = '"on"', the constant is JSON.
func (p *parser) comparedWith(x, y Expr) Expr {
	isMember := false
	switch x := x.(type) {
	case *ColumnRef, *MemberExpr:
		_, isMember = p.labels[x] // only an arrow gives these a label
	case *Call:
		isMember = x.Name == OperatorPrefix+"->"
	}
	if l, ok := y.(*Literal); ok && p.postgres && isMember && strings.IndexAny(l.Value.Str(), `"[{`) == 0 {
		return CallOf(l.Pos, Conversion(TypeJSON), l)
	}
	return y
}

// element reads the rest of x[n].
func (p *parser) element(at Pos, x Expr) (Expr, error) {
	index, err := p.expr()
	if p.peek().Text == ":" {
		return nil, ErrorOf(errkind.NotSupported, p.peek().Pos, "unnest(…) WITH ORDINALITY, and a condition", "slices of arrays are not supported")
	}
	if err := cmp.Or(err, p.needSymbol("]")); err != nil {
		return nil, err
	}
	if f, ok := x.(*Call); ok && EqualNames(f.Name, "COLLECT") && f.Over != nil && f.Over.Within && len(f.Args) == 1 && PrintExpr(index) == "1" {
		if _, filtered := f.Args[0].(*CaseExpr); !filtered {
			f.Name = "TopOne" // which has no limit on the number of rows
			return f, nil
		}
	}
	return CallOf(at, Subscript, x, index), nil
}

// collation reads COLLATE with a collation that changes nothing.
func (p *parser) collation() error {
	at := p.take().Pos
	name, err := p.qualifiedName()
	if name = strings.TrimPrefix(strings.ToLower(name), "pg_catalog."); err == nil && !slices.Contains([]string{"default", "c", "posix", "ucs_basic"}, name) {
		return ErrorOf(errkind.NotSupported, at, `COLLATE "C"`, "the collation %s is not supported, because text is sorted by its bytes", Clip(name))
	}
	return err
}
