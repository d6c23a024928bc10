package sql

import (
	"slices"

	"github.com/gemello/gemello/sql/jsontext"
	"github.com/gemello/gemello/sql/syntax"
)

// selectList compiles the items of SELECT and names their columns.
func (c *compiler) selectList(s *syntax.Select) {
	q := c.q
	taken := map[string]bool{}
	for i, item := range s.Items {
		if item.Star {
			c.star(&item)
			continue
		}
		if item.Added && slices.ContainsFunc(s.Items, func(i syntax.SelectItem) bool { return !i.Added && syntax.EqualNames(i.Alias, item.Alias) }) {
			continue
		}
		x := c.compileExpr(item.Expr)
		name := item.Alias
		if name == "" {
			name = syntax.DefaultName(item.Expr, i)
		}
		if taken[name] && item.Added {
			continue
		}
		if taken[name] {
			c.faults.add(syntax.ErrorAt(item.Pos, "", "the query has two columns named %s; rename one of them with AS", syntax.Clip(name)))
		}
		taken[name] = true
		if !item.Added {
			q.Columns = append(q.Columns, name)
		}
		q.stars = q.stars || item.Added
		out := output{name: name, expr: x, added: item.Added, prefix: string(jsontext.AppendQuoted(nil, name)) + ":"}
		if !c.checking {
			out.kind = c.kindOf(item.Expr)
		}
		q.outputs = append(q.outputs, out)
	}
}

// star compiles *, or all members of a record.
func (c *compiler) star(item *syntax.SelectItem) {
	q := c.q
	q.stars = true
	switch {
	case item.Expr != nil:
		q.outputs = append(q.outputs, output{star: true, expr: c.compileExpr(item.Expr)})
	case c.windowed:
		c.faults.add(starWithGroups(item.Pos))
	default:
		q.outputs = append(q.outputs, c.starOutput())
	}
}

func starWithGroups(at syntax.Pos) error {
	return syntax.ErrorAt(at, "grouping columns and aggregates", "SELECT * is not allowed in a query with GROUP BY")
}

// starOutput is what * means.
func (c *compiler) starOutput() output {
	out := output{star: true, at: c.field(field{})}
	switch {
	case c.devices && c.bound:
		for _, b := range [...]builtin{builtinProcessed, builtinPartition, builtinEnqueued, builtinHub} {
			out.hidden = append(out.hidden, c.field(field{builtin: b}))
		}
	case c.devices:
		for b := builtinDevice; b <= builtinHub; b++ {
			out.hidden = append(out.hidden, c.field(field{builtin: b}))
		}
	}
	return out
}
