package sql

import (
	"slices"
	"strings"

	"github.com/gemello/gemello/sql/jsontext"
)

// selectList compiles the items of SELECT and names their columns.
func (c *compiler) selectList(s *selectStmt) {
	q := c.q
	taken := map[string]bool{}
	for i, item := range s.items {
		if item.star {
			c.star(&item)
			continue
		}
		if item.added && slices.ContainsFunc(s.items, func(i selectItem) bool { return !i.added && equalNames(i.alias, item.alias) }) {
			continue
		}
		x := c.compileExpr(item.expr)
		name := item.alias
		if name == "" {
			name = defaultName(item.expr, i)
		}
		if taken[name] && item.added {
			continue
		}
		if taken[name] {
			c.faults.add(errorAt(item.pos, "", "the query has two columns named %s; rename one of them with AS", clip(name)))
		}
		taken[name] = true
		if !item.added {
			q.Columns = append(q.Columns, name)
		}
		q.stars = q.stars || item.added
		out := output{name: name, expr: x, added: item.added, prefix: string(jsontext.AppendQuoted(nil, name)) + ":"}
		if !c.checking {
			out.kind = c.kindOf(item.expr)
		}
		q.outputs = append(q.outputs, out)
	}
}

// star compiles *, or all members of a record.
func (c *compiler) star(item *selectItem) {
	q := c.q
	q.stars = true
	switch {
	case item.expr != nil:
		q.outputs = append(q.outputs, output{star: true, expr: c.compileExpr(item.expr)})
	case c.windowed:
		c.faults.add(starWithGroups(item.pos))
	default:
		q.outputs = append(q.outputs, c.starOutput())
	}
}

func starWithGroups(at Pos) error {
	return errorAt(at, "grouping columns and aggregates", "SELECT * is not allowed in a query with GROUP BY")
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

// defaultName names a column without an alias: the last name of a column, a
// function in lower case, else its place in the list from 1.
func defaultName(x expr, i int) string {
	switch x := released(x).(type) {
	case *columnRef:
		if x.path[len(x.path)-1] == twinColumn {
			return "twin"
		}
		return writtenAs(x.path[len(x.path)-1])
	case *call:
		if x.name == "System.Window" {
			return "Id"
		}
		if x.name == atTimeZone {
			return defaultName(x.args[0], i)
		}
		if !isOperator(x.name) {
			return strings.ToLower(x.name[strings.LastIndexByte(x.name, '.')+1:])
		}
	}
	return "col" + decimal(i+1)
}
