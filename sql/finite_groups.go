package sql

import (
	"slices"
	"strings"

	"github.com/gemello/gemello/windows"
)

// resolveGroups replaces each position and alias in the GROUP BY of a finite query with that item of
// SELECT. Payloads have no schema, so GROUP BY 1 and GROUP BY name are also valid as a constant and as a
// field. They keep that meaning wherever a pipeline accepts them, so that its text runs unchanged.
func (s *selectStmt) resolveGroups() error {
	windowed, keys := false, map[string]bool{}
	for _, g := range s.group {
		if g.expr == nil || s.isSnapshot(g.expr) {
			windowed = true
		} else if r, ok := g.expr.(*columnRef); ok {
			keys[foldedPath(r.path)] = true
		}
	}
	for i := range s.group {
		var item expr
		switch x := s.group[i].expr.(type) {
		case *literal:
			if x.value.Kind() != windows.Bigint {
				continue
			}
			var err error
			if item, err = s.groupPosition(x); !windowed {
				if s.group[i].expr = item; err != nil {
					return err
				}
				continue
			}
		case *columnRef:
			item = s.aliased(x)
		}
		if item == nil || containsExpr(item, isAggregateCall) {
			continue
		}
		if columns, ungrouped := columnsOf(item, keys); ungrouped || !columns && !windowed {
			s.group[i].expr = item
		}
	}
	return nil
}

// groupPosition returns the item of SELECT at a position.
func (s *selectStmt) groupPosition(l *literal) (expr, error) {
	switch n := l.value.Bigint(); {
	case slices.ContainsFunc(s.items, func(i selectItem) bool { return i.star }):
		return nil, errorAt(l.Pos, "a column name", "GROUP BY cannot count columns in a query with *")
	case n < 1 || n > int64(len(s.items)):
		return nil, errorAt(l.Pos, "a position from 1 to "+decimal(len(s.items)), "the query has no column %d to group by", n)
	case containsExpr(s.items[n-1].expr, isAggregateCall):
		return nil, errorAt(l.Pos, "", "column %d is an aggregate, so the query cannot group by it; remove it from GROUP BY", n)
	default:
		return s.items[n-1].expr, nil
	}
}

// columnsOf reports whether an expression has columns, and whether one of them is neither among the
// keys nor a member of a key.
func columnsOf(x expr, keys map[string]bool) (columns, ungrouped bool) {
	_, _ = rewrite(x, func(r *columnRef) (expr, error) { // it fails only if this function does
		grouped := false
		for n := range r.path {
			grouped = grouped || keys[foldedPath(r.path[:n+1])]
		}
		columns, ungrouped = true, ungrouped || !grouped
		return r, nil
	})
	return columns, ungrouped
}

func foldedPath(path []string) string { return strings.ToLower(PathText(path)) }
