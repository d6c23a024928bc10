package migration

import (
	"maps"
	"slices"
	"strings"

	"github.com/gemello/gemello/actors/partition/pipelines"
	"github.com/gemello/gemello/sql"
	"github.com/gemello/gemello/sql/syntax"
	"github.com/gemello/gemello/windows"
)

// script is a stored definition, taken apart for the questions of the migration.
type script struct {
	definition pipelines.Definition
	rules      rules
	// queries is empty if not even a stand-in compiles. refusal is why the stored text does not compile, or nil.
	queries []*sql.Query
	refusal error

	tokens  []syntax.Token
	selects []*syntax.Select // with all steps and subqueries
	exprs   []syntax.Expr    // every node of every expression
}

// readScript never fails. A text that cannot be read has no constructs, and its pipeline reports the error.
func readScript(d pipelines.Definition, version rules) *script {
	queries, refusal := pipelines.Compile(&d, true)
	s := parseScript(d, queries)
	s.rules, s.refusal = version, refusal

	if refusal != nil {
		s.definition.Former.StandIn, s.queries = s.findStandIn()
	}
	return s
}

// parseScript is readScript for a definition that has been compiled, without a version of the rules.
func parseScript(d pipelines.Definition, queries []*sql.Query) *script {
	s := &script{definition: d, queries: queries}
	options := &syntax.Options{HasReferences: d.References != ""}
	s.tokens, _ = syntax.Tokenize(d.Query, options)

	if parsed, errs := syntax.Parse(d.Query, options); len(errs) == 0 {
		for _, statement := range parsed.Statements {
			for _, step := range statement.With {
				s.addSelects(step.Queries)
			}
			s.addSelects(statement.Queries)
		}
	}
	return s
}

func (s *script) addSelects(list []*syntax.Select) {
	for _, q := range list {
		s.selects = append(s.selects, q)
		for _, source := range sourcesOf(q) {
			s.addSelects(source.Sub)
		}

		syntax.VisitQuery(q, func(x syntax.Expr) bool {
			s.exprs = append(s.exprs, x)
			return true
		})
		for _, join := range q.Joins {
			for _, x := range append([]syntax.Expr{join.On, join.Item.Timestamp}, join.Item.Over...) {
				syntax.FindExpr(x, func(y syntax.Expr) bool {
					s.exprs = append(s.exprs, y)
					return false
				})
			}
		}
	}
}

func sourcesOf(q *syntax.Select) (sources []*syntax.SourceItem) {
	if q.From != nil {
		sources = append(sources, q.From)
	}
	for _, join := range q.Joins {
		sources = append(sources, join.Item)
	}
	return sources
}

// isSource reports whether a name is that of a source, or its alias.
func (s *script) isSource(name string) bool {
	return slices.ContainsFunc(s.selects, func(q *syntax.Select) bool {
		return slices.ContainsFunc(sourcesOf(q), func(source *syntax.SourceItem) bool { return source.IsCalled(name) })
	})
}

// callsOf returns the calls of the functions with some names, which must be in upper case.
func (s *script) callsOf(names ...string) (calls []*syntax.Call) {
	for _, x := range s.exprs {
		if call, isCall := x.(*syntax.Call); isCall && slices.Contains(names, strings.ToUpper(call.Name)) {
			calls = append(calls, call)
		}
	}
	return calls
}

func (s *script) calls(names ...string) bool { return len(s.callsOf(names...)) > 0 }

// hasWord reports whether the text has a name or a keyword without quotes.
func (s *script) hasWord(word string) bool {
	return slices.ContainsFunc(s.tokens, func(t syntax.Token) bool { return t.Upper() == word })
}

// hasItem reports whether any select list has a matching item.
func (s *script) hasItem(matches func(syntax.SelectItem) bool) bool {
	return slices.ContainsFunc(s.selects, func(q *syntax.Select) bool { return slices.ContainsFunc(q.Items, matches) })
}

// hasNode reports whether the trees of the queries have a matching node.
func (s *script) hasNode(matches func(*sql.Query) bool) bool {
	return slices.ContainsFunc(s.queries, func(q *sql.Query) bool { return slices.ContainsFunc(q.Nodes(), matches) })
}

// functions returns the JavaScript of the functions and actors.
func (s *script) functions() []string {
	return slices.Collect(maps.Values(s.definition.Functions.Map()))
}

// code returns all JavaScript, which includes the decoder.
func (s *script) code() []string { return append(s.functions(), string(s.definition.Decoder)) }

// textOf returns the value of a string literal.
func textOf(x syntax.Expr) (text string, isText bool) {
	literal, isLiteral := x.(*syntax.Literal)
	if !isLiteral || literal.Value.Kind() != windows.String {
		return "", false
	}
	return literal.Value.Str(), true
}
