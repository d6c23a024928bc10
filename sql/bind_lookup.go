package sql

import (
	"slices"
	"strings"

	"github.com/gemello/gemello/sql/syntax"
)

// Once a join has its held rows, the scan of its other side can ask for them:
//
//   - The scan skips the records whose keys have no held row: see withKnownKeys.
//   - If no two held rows have the same keys, as with the twins, each held column is a function of the keys. The
//     query above the join then becomes a query over the source, and runs on its columns: see [Shortcut].
//
// Only the run knows whether the keys are unique, so the plan has both the ordinary stages and the shortcut.

// Shortcut is a stage that gives the rows of another stage, if the keys of some joins turn out to be unique.
type Shortcut struct {
	Joins []*Stage
	Stage *Stage
}

// maxShortcutJoins limits the joins of a shortcut, because each can multiply the size of its expressions.
const maxShortcutJoins = 4

// HasKeys returns the last argument of a join's look-up that asks whether the keys of one side may have a match.
// Any other last argument is the index of a held column.
func HasKeys(side int) int { return -1 - side }

// lookupPrefix begins the names of the calls that look up held rows.
const lookupPrefix = "(joined "

func isJoinLookup(x syntax.Expr) bool {
	f, ok := x.(*syntax.Call)
	return ok && strings.HasPrefix(f.Name, lookupPrefix)
}

func (b *binder) lookupCall(at syntax.Pos, join *TableJoin, keys []syntax.Expr, name string, wanted int) syntax.Expr {
	args := append(slices.Clip(keys), syntax.IntegerAt(at, int64(wanted)))
	return b.shared(&syntax.Call{Pos: at, Name: lookupPrefix + name + ")", Args: args, Planned: join.Lookup + 1})
}

// readsRecords reports whether a block that only filters reads a source of any size.
func (k *block) readsRecords() bool { return k.scans && !k.streams && k.size() == rowsOfRecords }

// withKnownKeys returns one side of a join, with a condition that drops the records without a match.
func (b *binder) withKnownKeys(n *joinNode, join *TableJoin, side int) *block {
	keys := n.compiled.keys[side]
	if n.keeps[side] || len(keys) == 0 {
		return n.sides[side]
	}
	return b.filteredBy(n.sides[side], keys, func(keys []syntax.Expr) syntax.Expr {
		return b.lookupCall(n.sides[side].pos, join, keys, "row "+decimal(join.Lookup), HasKeys(side))
	})
}

// filteredBy returns a block whose scan tests a condition on some of the block's columns. The condition can pass
// through groups that have those columns among their keys. If it cannot reach a scan, the block stays as it is.
func (b *binder) filteredBy(k *block, columns []syntax.Expr, condition func([]syntax.Expr) syntax.Expr) *block {
	if k.streams || !k.ordering.IsZero() {
		return k
	}
	var own []syntax.Expr
	for _, column := range columns {
		x := ofFirstRow(b.inside(k, column))
		isKey := func(g syntax.GroupItem) bool { return g.Expr != nil && fullText(g.Expr) == fullText(x) }
		if b.err != nil || (k.grouped && !slices.ContainsFunc(k.group, isKey)) {
			return k
		}
		own = append(own, x)
	}
	filtered := *k
	if input, ok := k.input.(*block); ok {
		filtered.input = b.filteredBy(input, own, condition)
	} else if k.scans && k.from.Name != syntax.TwinsSource {
		filtered.where = and(k.where, condition(own))
	} else {
		return k
	}
	return &filtered
}

// ofFirstRow returns the expression that binder.keepFirst has made a member of a group's first row, or else x.
func ofFirstRow(x syntax.Expr) syntax.Expr {
	if member, ok := x.(*syntax.MemberExpr); ok && len(member.Path) == 1 && syntax.IsAggregateCall(member.X) {
		first := member.X.(*syntax.Call)
		if first.Name != "TopOne" || len(first.Args) != 1 {
			return x
		}
		if record, ok := first.Args[0].(*syntax.RecordExpr); ok {
			if i := slices.IndexFunc(record.Items, func(item syntax.SelectItem) bool { return item.Alias == member.Path[0] }); i >= 0 {
				return record.Items[i].Expr
			}
		}
	}
	return x
}

// flatJoin has the rows of some joins as the records of one source.
type flatJoin struct {
	scan  *block
	where syntax.Expr
	joins []*Stage
	// column returns a column of those rows as an expression of the scan.
	column func(*syntax.ColumnRef) (syntax.Expr, error)
}

func (f *flatJoin) ofScan(x syntax.Expr) syntax.Expr {
	y, _ := syntax.Rewrite(x, f.column)
	return y
}

// flatten returns the input of a block as a flatJoin, or nil. compiled is nil unless that input is a join.
func (b *binder) flatten(k *block, compiled *compiledJoin) *flatJoin {
	if k.readsRecords() {
		return &flatJoin{scan: k, column: syntax.KeepColumn}
	}
	n, _ := k.input.(*joinNode)
	if n == nil || compiled == nil || n.keeps[compiled.stage.Join.Held] {
		return nil
	}
	join := compiled.stage.Join
	streamed, held := 1-join.Held, compiled.stage.Inputs[join.Held]
	side := n.sides[streamed]
	if side.grouped || !side.ordering.IsZero() {
		return nil
	}
	below := b.flatten(side, compiled.below[streamed])
	if below == nil || len(below.joins) == maxShortcutJoins {
		return nil
	}
	var keys []syntax.Expr
	for _, key := range compiled.keys[streamed] {
		keys = append(keys, below.ofScan(b.inside(side, key)))
	}
	var onlyIf syntax.Expr // of an outer join
	flat := &flatJoin{scan: below.scan, where: below.where, joins: append(below.joins, compiled.stage)}
	flat.column = func(ref *syntax.ColumnRef) (syntax.Expr, error) {
		if b.err != nil {
			return ref, nil
		}
		if n.sideOf(ref) == streamed {
			return below.ofScan(b.inside(side, ref)), nil
		}
		x := b.lookupCall(ref.Pos, join, keys, ref.Path[0], held.place(ref))
		if onlyIf != nil {
			x = &syntax.CaseExpr{Pos: ref.Pos, Whens: []syntax.When{{Cond: b.shared(onlyIf), Then: x}}}
		}
		return memberAt(x, ref.Pos, ref.Path[1:]), nil
	}
	flat.where = and(flat.where, below.ofScan(side.where))
	// The look-up also finds keys that are only similar, such as '7' and '07', so the condition still decides.
	matches := and(b.lookupCall(k.pos, join, keys, "row "+decimal(join.Lookup), HasKeys(streamed)), flat.ofScan(n.on))
	if n.keeps[streamed] {
		onlyIf = matches
	} else {
		flat.where = and(flat.where, matches)
	}
	return flat
}

// shortcut compiles the query of a block above a join as a query over a source, or returns nil if that is not
// possible. The query must not have its window yet.
func (b *binder) shortcut(k *block, s *syntax.Select, ordinary *Stage) *Shortcut {
	if b.err != nil || len(b.faults.list) > 0 || b.tooComplex != nil || b.shortcutWork > maxCompileWork {
		return nil
	}
	work := b.work
	defer func() { // the script is valid without the shortcut
		b.shortcutWork += b.work - work
		b.work, b.err, b.faults, b.tooComplex = work, nil, faults{}, nil
	}()
	flat := b.flatten(k, k.newestJoin())
	if flat == nil {
		return nil
	}
	s.From = flat.scan.from
	s, _ = syntax.RewriteQuery(s, flat.column, flat.column)
	s.Where = and(flat.where, s.Where)
	if k.grouped && b.err == nil {
		b.chooseWindow(s, flat.scan)
	}
	if b.err != nil {
		return nil
	}
	stage := &Stage{Queries: b.output(s, 0), IsShortcut: true, columns: ordinary.columns, ordering: ordinary.ordering}
	if len(b.faults.list) > 0 || b.tooComplex != nil {
		return nil
	}
	return &Shortcut{Joins: flat.joins, Stage: stage}
}
