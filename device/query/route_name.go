package query

import (
	"slices"
	"strings"
)

// A hyphen is part of a name in the conditions of Azure's routes (my-prop,
// $dt-subject) and a minus in its expressions. Which one it is follows from what can
// be subtracted: properties are texts, so a minus beside one could only be
// undefined. With a blank on either side it is always a minus. In queries of twins
// the same holds below tags and properties, where people choose the names.
//
//	my-prop = 'x'           a name; also sensor-1 = 'x'
//	$body.a - 1 > 2         a minus
//	$body.a-$body.b > 2     a minus: what follows is no name that could go on
//	$body.my-part.x > 2     a name: part alone would be a property, and a text
//	$body.line-1 > 2        the member line-1 of messages that have it, else a minus
//	tags.site-id = 'a'      a name
//	tags.a-tags.b > 2       a minus: what follows begins a path of its own

// hyphenated makes the name that is next whole where hyphens join it to others.
// document says that it is one of $body or $twin, whose values may be numbers.
func (p *parser) hyphenated(document bool) {
	if p.tok.kind != tokenName {
		return
	}
	in := p.lexer.in
	end := p.tok.end
	for at := end; at+1 < len(in) && in[at] == '-'; {
		n := nameLen(in[at+1:])
		if n == 0 || in[at+1] == '$' || called(in[at+1+n:]) || !p.route && begins(in[at+1:], n) || p.inLatest && beginsLatest(in[at+1:]) {
			break
		}
		next := at + 1 + n
		if digit(in[at+1]) {
			l := lexer{in: in, at: at + 1}
			_, err := l.number()
			number := err == nil && (l.at == len(in) || in[l.at] != '[')
			switch {
			case number && in[l.at-1] == '.':
				at = len(in) // 1. has no member behind its dot
				continue
			case number && document:
				if l.at != next {
					at = len(in) // a fraction or exponent is no part of a name
					continue
				}
				at = next // a name only if more of it follows
				continue
			}
		}
		at, end = next, next
	}
	p.tok.text, p.tok.end = in[p.tok.at:end], end
	p.lexer.at, p.lexer.prev = end, p.tok
}

// begins reports whether the name of n bytes in front of a text is the first of a path
// into a twin.
func begins(text string, n int) bool {
	if n == len(text) || text[n] != '.' && text[n] != '[' {
		return false
	}
	name := strings.ToLower(text[:n])
	field := fieldOf(name)
	return name == "devices" || field != FieldNone && field != FieldLatest && field != FieldCertificate
}

// called reports whether the text goes on with the arguments of a function.
func called(s string) bool {
	s = strings.TrimLeft(s, " \t\r\n")
	return s != "" && s[0] == '('
}

// negated reports whether the name that is next is the operator NOT, and not the
// beginning of one such as not-before.
func (p *parser) negated() bool {
	if !p.tok.is("NOT") {
		return false
	}
	rest := p.lexer.in[p.tok.end:]
	if !p.route || len(rest) < 2 || rest[0] != '-' || digit(rest[1]) {
		return true
	}
	before := *p
	before.hyphenated(false)
	return before.tok.end == p.tok.end
}

// numbered is a difference that may as well be a name: $body.line-1.
type numbered struct {
	name   *Path
	minus  *Binary
	number string // as it is written
}

func (n *numbered) eval(s *scope) Value {
	if v := n.name.eval(s); v.kind != Undefined {
		return v
	}
	return n.minus.eval(s)
}

func (n *numbered) print(b []byte, outer int) []byte {
	own := Subtract.binding()
	return parens(b, own < outer, func(b []byte) []byte {
		return append(append(n.minus.X.print(b, own), '-'), n.number...)
	})
}

// withNumber returns the path that x would be if the minus and the number that are
// next belonged to its last name, nil where they can't.
func (p *parser) withNumber(x Expr) *Path {
	path, _ := x.(*Path)
	if n, ok := x.(*numbered); ok {
		path = n.name
	}
	in := p.lexer.in
	if path == nil || path.field == FieldNone || len(path.Steps) < 2 || p.tok.at != p.pathEnd {
		return nil
	}
	last := len(path.Steps) - 1
	n := nameLen(in[p.tok.end:])
	if path.Steps[last].IsIndex || n == 0 || strings.Trim(in[p.tok.end:p.tok.end+n], "0123456789") != "" {
		return nil
	}
	out := &Path{Steps: slices.Clone(path.Steps)}
	out.Steps[last].Name += in[p.tok.at : p.tok.end+n]
	if out.field = path.field; p.route {
		out.resolveRoute()
	}
	return out
}

// difference reads a minus and what is taken from x.
func (p *parser) difference(x Expr) (Expr, error) {
	name := p.withNumber(x)
	digits := nameLen(p.lexer.in[p.tok.end:])
	end := p.tok.end + digits
	y, err := p.right(Subtract, x, p.product)
	if name == nil || err != nil || p.taken != end {
		return y, err
	}
	p.pathEnd = end
	return &numbered{name, y.(*Binary), p.lexer.in[end-digits : end]}, nil
}
