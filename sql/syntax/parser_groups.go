package syntax

import (
	"slices"
	"strconv"
	"strings"

	"github.com/gemello/gemello/windows"
	"github.com/gemello/gemello/windows/errkind"
)

// resolveGroups replaces each position and alias in the GROUP BY of a finite query with that item of
// SELECT. Payloads have no schema, so GROUP BY 1 and GROUP BY name are also valid as a constant and as a
// field. They keep that meaning wherever a pipeline accepts them, so that its text runs unchanged.
func (s *Select) resolveGroups() error {
	windowed, keys := false, map[string]bool{}
	for _, g := range s.Group {
		if g.Expr == nil || s.IsSnapshot(g.Expr) {
			windowed = true
		} else if r, ok := g.Expr.(*ColumnRef); ok {
			keys[foldedPath(r.Path)] = true
		}
	}
	for i := range s.Group {
		var item Expr
		switch x := s.Group[i].Expr.(type) {
		case *Literal:
			if x.Value.Kind() != windows.Bigint {
				continue
			}
			var err error
			if item, err = s.groupPosition(x); !windowed {
				if s.Group[i].Expr = item; err != nil {
					return err
				}
				continue
			}
		case *ColumnRef:
			item = s.Aliased(x)
		}
		if item == nil || ContainsExpr(item, IsAggregateCall) {
			continue
		}
		if columns, ungrouped := columnsOf(item, keys); ungrouped || !columns && !windowed {
			s.Group[i].Expr = item
		}
	}
	return nil
}

// groupPosition returns the item of SELECT at a position.
func (s *Select) groupPosition(l *Literal) (Expr, error) {
	switch n := l.Value.Bigint(); {
	case slices.ContainsFunc(s.Items, func(i SelectItem) bool { return i.Star }):
		return nil, ErrorAt(l.Pos, "a column name", "GROUP BY cannot count columns in a query with *")
	case n < 1 || n > int64(len(s.Items)):
		return nil, ErrorOf(errkind.UnknownColumn, l.Pos, "a position from 1 to "+strconv.Itoa(len(s.Items)), "the query has no column %d to group by", n)
	case ContainsExpr(s.Items[n-1].Expr, IsAggregateCall):
		return nil, ErrorAt(l.Pos, "", "column %d is an aggregate, so the query cannot group by it; remove it from GROUP BY", n)
	default:
		return s.Items[n-1].Expr, nil
	}
}

// columnsOf reports whether an expression has columns, and whether one of them is neither among the
// keys nor a member of a key.
func columnsOf(x Expr, keys map[string]bool) (columns, ungrouped bool) {
	_, _ = Rewrite(x, func(r *ColumnRef) (Expr, error) { // it fails only if this function does
		grouped := false
		for n := range r.Path {
			grouped = grouped || keys[foldedPath(r.Path[:n+1])]
		}
		columns, ungrouped = true, ungrouped || !grouped
		return r, nil
	})
	return columns, ungrouped
}

func foldedPath(path []string) string { return strings.ToLower(PathText(path)) }
