package query

import (
	"strings"
)

// Route is the condition of a message route (azure-iot-wire 9.2). Names, strings
// and functions have no case.
type Route struct{ where Expr }

// ParseRoute reads a route's condition; "" is true. The error is an *Error.
func ParseRoute(text string) (*Route, error) { return parseRoute(text, false) }

func parseRoute(text string, edge bool) (*Route, error) {
	if strings.TrimSpace(text) == "" {
		return &Route{&Const{OfBool(true)}}, nil
	}
	written := text
	if edge {
		text = withoutBraces(text)
	}
	p, err := newParser(text, true)
	if err != nil {
		return nil, err
	}
	p.written = written
	p.lexer.edge = edge // the first token has been read, but no condition begins with an operator
	x, err := p.expr()
	if err == nil {
		err = p.end()
	}
	if err != nil {
		return nil, err
	}
	return &Route{x}, nil
}

// String returns the condition as text that its parser reads as the same.
func (r *Route) String() string { return string(r.where.print(nil, 0)) }

// Verdict is what a condition says of a message.
type Verdict uint8

// The verdicts. Only Yes lets a message pass.
const (
	Unknown Verdict = iota // undefined: a path or type does not fit
	No
	Yes
)

// Match evaluates the condition for one message.
func (r *Route) Match(m *Message) Verdict {
	v := r.where.eval(&scope{source: m, fold: true})
	switch {
	case v.True():
		return Yes
	case v.kind == Bool:
		return No
	}
	return Unknown
}

// Message is a message as route conditions see it.
type Message struct {
	// System returns a system property by its name without $, in lower case, such as
	// contenttype or dt-subject. nil: none.
	System func(name string) (string, bool)
	// Property returns an application property by its name without case. nil: none.
	Property func(name string) (string, bool)
	// Body is the body as JSON in UTF-8, "" where the content type and encoding
	// don't say that it is.
	Body string
	// Twin is that of the device or module that sent it, nil where there is none.
	Twin *Twin
}

// Fields of a route's paths.
const (
	fieldBody Field = 200 + iota
	fieldTwin
)

func (p *Path) resolveRoute() {
	switch strings.ToLower(p.Steps[0].Name) {
	case "$body":
		p.field = fieldBody
	case "$twin":
		p.field = fieldTwin
		if len(p.Steps) > 1 && !p.Steps[1].IsIndex {
			p.rest = &Path{Steps: p.Steps[1:], field: fieldOf(strings.ToLower(p.Steps[1].Name))}
		}
	default:
		names := make([]string, len(p.Steps))
		for i, s := range p.Steps {
			if s.IsIndex {
				return // properties are texts
			}
			names[i] = s.Name
		}
		p.property = strings.Join(names, ".")
		if short, ok := strings.CutPrefix(p.property, "$"); ok {
			p.system = strings.ToLower(short)
		}
	}
}

// Lookup resolves a path.
func (m *Message) Lookup(p *Path) Value {
	switch p.field {
	case fieldBody:
		return walk(m.Body, p.Steps[1:], true)
	case fieldTwin:
		if m.Twin == nil || p.rest == nil {
			return Value{}
		}
		switch p.rest.field {
		case FieldTags:
			return m.Twin.section(m.Twin.Document.Twin.Tags.Members(), p.rest.Steps[1:], true)
		case FieldProperties:
			return m.Twin.properties(p.rest.Steps[1:], true)
		}
		return Value{}
	}
	if p.system != "" && m.System != nil {
		if v, ok := m.System(p.system); ok {
			return OfString(v)
		}
	}
	if p.property != "" && !p.systemOnly && m.Property != nil {
		if v, ok := m.Property(p.property); ok {
			return OfString(v)
		}
	}
	return Value{}
}
