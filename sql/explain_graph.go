package sql

import (
	"fmt"
	"slices"
	"strings"

	"github.com/gemello/gemello/sql/graph"
	"github.com/gemello/gemello/sql/syntax"
	"github.com/gemello/gemello/windows"
)

// maxDetail bounds the text of one detail of a stage.
const maxDetail = 500

// Graph describes the queries of a script as stages, without figures.
//
// The stages are not exactly the nodes. A leaf is two stages, its source and the rest. A window
// whose groups span partitions is a stage on each side of a shuffle. A [Gather] with one input does
// nothing that its shuffle does not show, and is left out.
func Graph(queries []*Query) *graph.Graph {
	g := &graph.Graph{}
	for i, q := range queries {
		if q.Part() > 0 {
			continue // the first part of a union leads to all parts
		}
		b := graphBuilder{graph: g, places: map[*Query]graph.Place{}}
		for part, root := range q.Parts() {
			for at, n := range root.Nodes() {
				b.places[n] = graph.Place{Query: i + part, Node: at}
			}
		}
		g.Add(graph.Stage{Kind: graph.Output, Title: "output " + syntax.QuoteName(q.Into), Inputs: []int{b.rowsOf(q)}})
	}
	return g
}

// graphBuilder adds the stages of one output.
type graphBuilder struct {
	graph  *graph.Graph
	places map[*Query]graph.Place
}

// add adds a stage of the node q, and returns its ID.
func (b *graphBuilder) add(q *Query, role graph.Role, kind graph.Kind, title string, d *details, inputs ...int) int {
	place := b.places[q]
	place.Role = role
	return b.graph.Add(graph.Stage{Kind: kind, Title: title, Inputs: inputs, Details: d.list, Place: place})
}

// rowsOf adds the stages that compute the rows of q, and returns the ID of the last stage.
func (b *graphBuilder) rowsOf(q *Query) int {
	if q.Inputs != nil {
		return b.operator(q)
	}
	d := detailsOf(q)
	var inputs []int
	if q.TwoStages {
		for _, part := range q.Parts() {
			inputs = append(inputs, b.partials(part))
		}
	} else {
		inputs = append(inputs, b.inputOf(q))
		d.perRow(q)
	}
	kind, title := graph.Select, "select"
	if q.Window != nil {
		kind, title = graph.Window, q.windowKind()
		d.window(q)
	}
	d.add("columns", q.selectText())
	var functions []string
	for i := range q.functions {
		if name := q.functions[i].String(); !slices.Contains(functions, name) {
			functions = append(functions, name)
		}
	}
	d.add("functions", strings.Join(functions, ", "))
	return b.add(q, graph.Computes, kind, title, d, inputs...)
}

// inputOf adds the source of a leaf, or the stages whose rows another node reads.
func (b *graphBuilder) inputOf(q *Query) int {
	if !q.IsLeaf() {
		return b.rowsOf(q.Input)
	}
	d := detailsOf(q)
	d.add("time", q.timeText())
	d.add("deduplicate", q.Dedup.String())
	var twin []string
	for i := range q.fields {
		if f := &q.fields[i]; isTwin(f.path) {
			twin = append(twin, f.text())
		}
	}
	d.add("twin", strings.Join(twin, ", "))
	return b.add(q, graph.Reads, graph.Source, "source "+syntax.QuoteName(q.Source), d)
}

// partials adds the stages that send the partial results of a window to other partitions.
func (b *graphBuilder) partials(q *Query) int {
	d := detailsOf(q)
	d.perRow(q)
	d.add("group by", joinExprs(q.Keys))
	d.add("aggregates", q.aggregatesText())
	d.add("retention", "each partition keeps the partial results of a slice until its watermark passes the slice")
	id := b.add(q, graph.SendsPartials, graph.PartialWindow, "partial results for the "+q.windowKind(), d, b.inputOf(q))
	return b.shuffle("partial results", d.plain(joinExprs(q.Keys)), id)
}

func (b *graphBuilder) shuffle(what, keys string, input int) int {
	title := "shuffle " + what + " by " + syntax.ClipTo(keys, maxDetail)
	if keys == "" {
		title = "shuffle " + what + " to one partition"
	}
	return b.graph.Add(graph.Stage{Kind: graph.Shuffle, Title: title, Inputs: []int{input}})
}

// operator adds the stages of a node that reads Inputs.
func (b *graphBuilder) operator(q *Query) int {
	var inputs []int
	for _, in := range q.Inputs {
		id := b.rowsOf(in.Query)
		if q.Exchange && q.KeyColumns == anyKey {
			id = b.shuffle("rows", "record key", id)
		} else if q.Exchange {
			id = b.shuffle("rows", strings.Join(in.Query.Columns[:q.KeyColumns], ", "), id)
		}
		inputs = append(inputs, id)
	}
	d, kind, title := detailsOf(q), graph.Union, "union"
	switch op := q.Operator.(type) {
	case *Join:
		kind, title = graph.Join, op.Name()
		d.join(q, op)
	case *Analytic:
		kind, title = graph.Analytic, op.Name()
		d.analytic(q, op)
	case *Match:
		kind, title = graph.Pattern, op.Name()
		d.match(q, op)
	case *Actor:
		kind, title = graph.Actor, op.Name()
		d.actor(op)
	case Deduplicate:
		kind, title = graph.Select, "drop duplicates"
	default:
		if len(inputs) == 1 {
			return inputs[0]
		}
	}
	return b.add(q, graph.Computes, kind, title, d, inputs...)
}

// details collects the details of a stage.
type details struct {
	list []graph.Detail
	// plain removes the brackets around the columns of an operator, such as [LAG(temp)], which the
	// user never wrote.
	plain func(string) string
}

func detailsOf(q *Query) *details {
	if q.Input != nil {
		q = q.Input
	}
	var pairs []string
	for _, name := range q.Columns {
		if quoted := syntax.QuoteName(name); q.Inputs != nil && quoted != name {
			pairs = append(pairs, quoted, name)
		}
	}
	return &details{plain: strings.NewReplacer(pairs...).Replace}
}

// add appends a detail, unless its text is empty.
func (d *details) add(name, text string) {
	if text != "" {
		d.list = append(d.list, graph.Detail{Name: name, Text: syntax.ClipTo(d.plain(text), maxDetail)})
	}
}

// perRow describes what happens to each record or row before it is grouped or selected.
func (d *details) perRow(q *Query) {
	for i := range q.applies {
		a := &q.applies[i]
		if a.table != nil {
			d.add("reference", a.referenceText())
			continue
		}
		kind, function := "CROSS", "GetRecordProperties"
		if a.outer {
			kind = "OUTER"
		}
		if a.array {
			function = "GetArrayElements"
		}
		d.add("apply", fmt.Sprintf("%s APPLY %s(%s)", kind, function, a.arg))
	}
	if q.Where != nil {
		d.add("where", q.Where.text)
	}
}

func (d *details) window(q *Query) {
	window, emit := q.windowText()
	d.add("window", window)
	d.add("group by", joinExprs(q.Keys))
	d.add("aggregates", q.aggregatesText())
	if q.Having != nil {
		d.add("having", q.Having.text)
	}
	d.add("emit", emit)
	d.add("retention", "state is kept for "+spanText(q.retention())+" of event time")
}

func (d *details) join(q *Query, j *Join) {
	var keys []string
	for i := range j.Keys {
		keys = append(keys, q.Columns[i]+" = "+q.Columns[j.Columns[0]+i])
	}
	if keys == nil {
		keys = []string{"none, so every left row is compared with every right row"}
	}
	d.add("keys", strings.Join(keys, ", "))
	d.add("time bound", j.boundsText())
	if j.Condition != nil {
		d.add("condition", j.Condition.text)
	}
	if j.Left {
		d.add("emit", "a left row without a match comes out when the watermark passes its time bound")
	}
	d.add("retention", "left rows are kept "+keptText(j.Hi)+", and right rows "+keptText(-j.Lo))
}

func (d *details) analytic(q *Query, a *Analytic) {
	var longest windows.Tick
	for i := range a.Calls {
		c := &a.Calls[i]
		text := c.Text
		if c.Kind != AnalyticIsFirst { // its interval is an argument
			text += " over " + spanText(c.Duration)
		}
		if c.When != NoColumn {
			text += ", only rows that meet its WHEN condition"
		}
		d.add("call", text)
		longest = max(longest, c.Duration)
	}
	d.add("partition", strings.Join(q.Columns[:q.KeyColumns], ", "))
	d.add("retention", "state is kept for "+spanText(longest)+" of event time")
}

// boundsText describes the time of a right row relative to that of the left row that it matches.
func (j *Join) boundsText() string {
	offset := func(t windows.Tick) string {
		if t < 0 {
			return boundText(-t) + " before"
		}
		return boundText(t) + " after"
	}
	switch {
	case j.Lo == 0 && j.Hi == 0:
		return "both rows have the same time"
	case j.Lo == j.Hi:
		return "the right row is exactly " + offset(j.Lo) + " the left row"
	case j.Lo == 0 || j.Hi == 0:
		return "the right row is up to " + offset(j.Lo+j.Hi) + " the left row"
	}
	return "the right row is between " + offset(j.Lo) + " and " + offset(j.Hi) + " the left row"
}

func keptText(t windows.Tick) string {
	if t <= 0 {
		return "until the watermark passes them"
	}
	return "for " + boundText(t) + " of event time"
}

// boundText is spanText for the inclusive bounds that < and > make, which are one tick off.
func boundText(t windows.Tick) string {
	switch t % windows.Millisecond {
	case windows.Millisecond - 1:
		return "just under " + spanText(t+1)
	case 1:
		if t > 1 {
			return "just over " + spanText(t-1)
		}
		return "an instant"
	}
	return spanText(t)
}

// windowKind names the kind of the query's window.
func (q *Query) windowKind() string {
	switch w := q.Window; {
	case q.Operator != nil:
		return q.Operator.Name()
	case w.Size == 1:
		return "snapshot window"
	case w.Hop == w.Size:
		return "tumbling window"
	}
	return "hopping window"
}

// selectText writes the select list, without the aliases that only repeat their expression.
func (q *Query) selectText() string {
	plain := detailsOf(q).plain
	items := make([]string, len(q.outputs))
	for i := range q.outputs {
		out := &q.outputs[i]
		if items[i] = "*"; out.star || out.name == "*" {
			continue
		}
		items[i] = plain(out.expr.text)
		if name := syntax.QuoteName(out.name); items[i] != name && items[i] != out.name {
			items[i] += " AS " + name
		}
	}
	return strings.Join(items, ", ")
}
