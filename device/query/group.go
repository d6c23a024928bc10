package query

import (
	"crypto/sha256"
	"errors"
	"maps"
	"slices"
	"strings"

	"github.com/gemello/gemello/device"
)

// Limits of a query with GROUP BY.
const (
	MaxGroups     = 10_000
	MaxGroupBytes = 16 << 20 // of group keys
)

// ErrGroups means that a query has more groups than are kept.
var ErrGroups = errors.Join(errors.New("the query has too many groups in its GROUP BY result; narrow it with WHERE"), device.ErrArgument)

// Groups are the partial results of a query with aggregates. Those of parts of
// the rows merge to those of all, in any order.
type Groups struct {
	query *Query
	byKey map[string]*group
	bytes int // of the texts in byKey
	kept  int // of all values that were kept in groups, also of those replaced since

	// undecided has the devices for which the condition is undecided. leftOut has those that the condition did
	// not select, by the keys of their groups. Such a device must mark its group, but not create it.
	undecided tally
	leftOut   map[string]tally
}

type group struct {
	key     Value
	columns []partial
}

// partial is what one aggregate knows of the rows so far.
type partial struct {
	count int64   // rows, or numbers
	sum   float64 // with rest: the sum and what rounding took from it
	rest  float64
	best  Value // of MIN and MAX
	tally tally // only with Query.Freshness
}

// NewGroups returns the groups of no rows.
func (q *Query) NewGroups() *Groups {
	g := &Groups{query: q, byKey: map[string]*group{}, leftOut: map[string]tally{}}
	if q.GroupBy == nil {
		g.byKey[""] = &group{columns: make([]partial, len(q.Items))}
	}
	return g
}

// Len returns the number of groups.
func (g *Groups) Len() int { return len(g.byKey) }

// maxColumnSize is the most that a column has in AppendBinary beside its value.
const maxColumnSize = 64

// Size is no less than the length of what AppendBinary appends.
func (g *Groups) Size() int {
	return 2*maxColumnSize + g.kept + (len(g.byKey)*(1+len(g.query.Items))+len(g.leftOut))*maxColumnSize
}

// Undecided returns the devices for which unfit or stale values leave the condition undecided.
func (g *Groups) Undecided() Tally { return g.undecided.exported() }

// Add counts a row that [Query.Filter] let pass. The error is ErrGroups.
func (g *Groups) Add(s Source) error {
	text, key := "", Value{}
	if g.query.GroupBy != nil {
		key = s.Lookup(g.query.GroupBy)
		text = groupKey(&key)
	}

	var d *doubter
	var undecided tally
	if g.query.Freshness != nil {
		d = g.query.doubterOf(s)
		for _, field := range d.undecidedBy(g.query.Where) {
			undecided = undecided.with(tallyOf(field.state))
		}
	}
	g.undecided.merge(undecided)
	if undecided != (tally{}) && !g.query.Match(s) {
		g.leaveOut(text, undecided)
		return nil
	}

	into, err := g.at(text, key)
	if err != nil {
		return err
	}
	for i := range into.columns {
		it, p := &g.query.Items[i], &into.columns[i]
		switch it.Aggregate {
		case NoAggregate:
		case Count:
			p.count++
		default:
			v := s.Lookup(it.Path)
			g.kept += p.add(it, &v)
		}
	}
	if d != nil {
		g.query.tallyRow(d, undecided, into)
	}
	return nil
}

// leaveOut adds to the devices that might belong to a group. Beyond the limit of groups, only
// [Groups.Undecided] has them, so that stale values never make a query fail.
func (g *Groups) leaveOut(text string, more tally) {
	t, known := g.leftOut[text]
	if !known && len(g.leftOut) == MaxGroups {
		return
	}
	if !known {
		g.kept += len(text)
	}

	t.merge(more)
	g.leftOut[text] = t
}

func (g *Groups) at(text string, key Value) (*group, error) {
	into := g.byKey[text]
	if into != nil {
		return into, nil
	}
	if g.bytes += len(text); len(g.byKey) == MaxGroups || g.bytes > MaxGroupBytes {
		return nil, ErrGroups
	}
	into = &group{key: key.own(), columns: make([]partial, len(g.query.Items))}
	g.byKey[text] = into
	g.kept += len(into.key.raw)
	return into, nil
}

// maxKey bounds the texts that groups are kept and continued by.
const maxKey = 256

// groupKey is a text that two keys share exactly when they are equal: 1 and 1.0
// are. Of a long key it is the beginning and a hash.
func groupKey(v *Value) string {
	text := keyText(v)
	if len(text) <= maxKey {
		return text
	}
	sum := sha256.Sum256([]byte(text))
	return text[:maxKey] + string(sum[:])
}

func keyText(v *Value) string {
	switch v.kind {
	case Undefined:
		return ""
	case Number:
		return string(appendNumber(nil, v.num))
	case String:
		return string(appendQuoted(nil, v.str, '"'))
	}
	return string(v.AppendJSON(nil))
}

// add returns the size of what it keeps of a value.
func (p *partial) add(it *Item, v *Value) (kept int) {
	if it.Aggregate == Min || it.Aggregate == Max {
		return p.better(it, v)
	}
	if v = it.Path.reading(v); v.kind == Number {
		p.count++
		p.plus(v.num)
	}
	return 0
}

// plus adds with compensation (Neumaier), so that the order of rows hardly
// shows.
func (p *partial) plus(x float64) {
	sum := p.sum + x
	if abs(p.sum) >= abs(x) {
		p.rest += (p.sum - sum) + x
	} else {
		p.rest += (x - sum) + p.sum
	}
	p.sum = sum
}

func abs(x float64) float64 {
	if x < 0 {
		return -x
	}
	return x
}

// better keeps the smaller or larger of numbers and strings; numbers beat dates, and dates beat
// other strings, in both directions. It returns the size of what it keeps.
func (p *partial) better(it *Item, v *Value) (kept int) {
	if v.kind != Number && v.kind != String {
		return 0
	}
	if p.best.kind != Undefined && !it.prefers(v, &p.best) {
		return 0
	}
	p.best = v.own()
	return len(p.best.raw)
}

// own returns the value without what it was read from, which it would keep alive.
func (v *Value) own() Value {
	if v.kind == Undefined {
		return Value{}
	}
	return Value{kind: v.kind, truth: v.truth, num: v.num, str: strings.Clone(v.str), raw: string(v.AppendJSON(nil))}
}

// prefers reports whether the item's MIN or MAX prefers v to old. The text decides between two
// spellings of one value, so that the order of the rows does not.
func (it *Item) prefers(v, old *Value) bool {
	a, b := it.Path.reading(v), it.Path.reading(old)
	order := 0
	switch tier, oldTier := a.tier(), b.tier(); {
	case tier != oldTier:
		return tier < oldTier
	case tier == indexNumber:
		if order, _ = compare(a, b, false); order == 0 && v.kind != old.kind {
			return v.kind == Number
		}
	case tier == indexDate:
		x, _ := parseDateOf(a.str)
		y, _ := parseDateOf(b.str)
		order = x.Compare(y)
	}
	if order == 0 {
		order = strings.Compare(v.str, old.str)
	}
	return order != 0 && (order > 0) == (it.Aggregate == Max)
}

// Merge adds the groups of other rows of the same query. The error is ErrGroups.
func (g *Groups) Merge(o *Groups) error {
	g.undecided.merge(o.undecided)
	for _, text := range slices.Sorted(maps.Keys(o.leftOut)) {
		g.leaveOut(text, o.leftOut[text])
	}

	for _, text := range slices.Sorted(maps.Keys(o.byKey)) {
		from := o.byKey[text]
		into, err := g.at(text, from.key)
		if err != nil {
			return err
		}
		for i := range into.columns {
			p, q := &into.columns[i], &from.columns[i]
			p.count += q.count
			p.plus(q.sum)
			p.rest += q.rest
			p.tally.merge(q.tally)
			if q.best.kind != Undefined {
				g.kept += p.better(&g.query.Items[i], &q.best)
			}
		}
	}
	return nil
}

// Rows visits the rows of up to limit groups after a key, in the order of ORDER BY and
// then of the keys, and returns the key of the last one visited; more says that others
// follow. After is "" for the first and then what the call before returned.
func (g *Groups) Rows(after string, started bool, limit int, visit func(row []byte)) (last string, more bool) {
	sorted := g.sorted()
	keys := slices.Sorted(maps.Keys(sorted))
	from := 0
	if started {
		var found bool
		if from, found = slices.BinarySearch(keys, after); found {
			from++
		}
	}
	keys = keys[from:]
	last = after
	for i, key := range keys {
		if i == limit {
			return last, true
		}
		visit(g.row(sorted[key]))
		last = key
	}
	return last, false
}

func (g *Groups) row(from *group) []byte {
	dst := []byte{'{'}
	empty := true
	for i := range g.query.Items {
		v := g.column(from, i)
		dst, empty = appendColumn(dst, g.query.Items[i].Name, &v, empty)
	}
	if g.query.Freshness != nil {
		dst = appendPresent(dst, g.query.presentOfGroup(from, g.leftOut[groupKey(&from.key)]), empty)
	}
	return append(dst, '}')
}

func (g *Groups) column(from *group, i int) Value {
	if a := g.query.Items[i].Aggregate; a != NoAggregate {
		return from.columns[i].result(a)
	}
	return from.key
}

func (p *partial) result(a Aggregate) Value {
	switch {
	case a == Count:
		return OfInt(p.count)
	case a == Min || a == Max:
		return p.best
	case p.count == 0:
		return Value{}
	case a == Sum:
		return OfNumber(p.sum + p.rest)
	}
	return OfNumber((p.sum + p.rest) / float64(p.count))
}
