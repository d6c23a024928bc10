package sql

import (
	"fmt"
	"slices"
	"strings"

	"github.com/gemello/gemello/sql/syntax"
	"github.com/gemello/gemello/windows"
)

// Expr is a compiled expression of a query. It holds no state: any number of
// environments may evaluate it at once.
type Expr struct {
	text   string    // as a user would write it
	plan   string    // with every name resolved, and long parts as their hashes
	folded string    // likewise, with the case of columns folded and both an expression and its spelling in plans
	long   *longText // plan in full
	code
	cond    func(*Env) tri  // of WHERE and HAVING
	rowTime bool            // it is System.Timestamp()
	syntax  syntax.Expr     // from which planColumns reads its form
	listed  *listedArgument // nil unless it is the argument of a list
}

// Eval gives the value of the expression. What went wrong is in env.Errors
// and env.Counts; the value is then NULL.
func (x *Expr) Eval(env *Env) windows.Value {
	env.forget()
	return x.eval(env)
}

// String returns the expression's text in its one spelling.
func (x *Expr) String() string { return x.text }

// A Query is the plan of one SELECT, or of an operator that a SELECT needs. Queries form a tree:
// see [Query.Nodes]. A Query is immutable; evaluation state lives in Env.
type Query struct {
	// Source names the topic, or the devices when FromDevices is set. A query that reads rows has
	// the source of its first leaf; [Query.Leaves] has all sources.
	Source      string
	FromDevices bool
	// SourcePos is where the text names the source.
	SourcePos syntax.Pos
	// Into names the output, "output" if the text names none.
	Into string

	// Input is the query whose rows this one reads instead of records, nil for most. Only the
	// leaves of a tree have Timestamp and Over.
	Input *Query
	// Operator is nil for a projection, and for windows that are computed from slices.
	Operator Operator
	// Inputs are what an operator without a Window reads. The first KeyColumns columns of their
	// rows are the operator's keys; a negative number says that rows need not meet.
	Inputs     []Input
	KeyColumns int
	// Exchange is set if the rows of Inputs must be shuffled to the partition that owns their key.
	Exchange bool

	// Timestamp is the TIMESTAMP BY expression, nil if arrival time counts.
	Timestamp *Expr
	// TimeColumn is the field that TIMESTAMP BY names, or "" if the time is computed.
	TimeColumn string
	// Over are the keys that have timelines of their own (semantics 2.5).
	Over []*Expr
	// Dedup is nil without DEDUPLICATE BY.
	Dedup *Dedup
	// Where is the condition on records, nil if all pass.
	Where *Expr

	// Window is nil for a projection: one row for each record.
	Window *windows.Window
	// Keys are the GROUP BY expressions without the window.
	Keys []*Expr
	// Args are the arguments of the aggregates, each once; Aggregates refer to
	// them by index.
	Args       []*Expr
	Aggregates []windows.Aggregate
	// Having is the condition on rows, nil if all pass.
	Having *Expr

	// Columns are the names of the output's columns in order. The columns of
	// SELECT * depend on the record and are not among them.
	Columns []string
	// Grace is how long a closed window still takes late records; 0: not at
	// all.
	Grace windows.Tick
	// EmitFinal is set by EMIT FINAL, which is also what happens without it.
	EmitFinal bool
	// Warnings are remarks about what is legal and probably not meant.
	Warnings []syntax.Warning

	// TwoStages is set where the records of a group lie in several partitions of the
	// source: each gives partials, which are merged elsewhere (semantics 11).
	TwoStages bool
	// Union has all queries that aggregate into the same groups, this one among them, where
	// there are windows over a UNION. The rows are those of the first.
	Union []*Query

	// Branch tells apart the parts of a UNION that feed one operator. Unless it is 0, it goes into
	// the IDs of the query's rows, which seed the random numbers of user functions.
	Branch int

	// Total says that a finite query aggregates all records at once. Its Window is one tick long, and
	// the caller gives all records the same time in that window.
	Total bool
	// Top is how many rows the result of a finite script has at most; math.MaxInt64 without TOP or LIMIT.
	// Skip is how many rows come before those, by OFFSET.
	Top, Skip int64
	// Strict says that the query is in PostgreSQL's dialect, where an error of a row ends the query.
	Strict bool
	// Listed has the names of the columns that the table of the source lists.
	Listed []string

	topicReferences []string // see Options.TopicReferences

	partitionKey    string
	keyOutput       string  // of a projection over records: the column that has the partition key
	partitionKeyAt  int     // among Keys
	rowKeys         []*Expr // of PARTITION BY, which keys the rows of a projection
	fits            []*Expr // casts to the types of CREATE TABLE
	applies         []apply
	equality        equality
	bound           bool // the source is bound by the options
	messages        bool // the source has the built-in columns of the devices
	fields          []field
	uses            []fieldUse
	readsProperties bool     // of the message, with GetMetadataPropertyValue
	metadata        []string // the names that GetMetadataPropertyValue is called with
	timeReadsTwin   bool
	outputs         []output
	text            string
	hash            func() string
	meaning         string
	shortened       bool // the plan is too long to write out
	stars           bool // among outputs
	reorder         []func(entry []windows.Value) bool
	limits          limits
	windowNames     windowNames
	functions       []usedFunction
	watched         []watchedArg
	sortKeys        []sortKey
	needs           Needs // beyond those of fields and functions
	wanted          wanted
	earliest        *Earliest     // nil without WHERE
	mentioned       *windows.Tick // see Mentioned
	comparesArrival bool          // WHERE compares the arrival time with a constant
	bounds          *bounds       // likewise
	columnPlan      *ColumnPlan
}

// output is one item of the select list.
type output struct {
	name   string
	prefix string       // the name as JSON with the colon
	expr   *Expr        // of a star: the record whose members are meant, nil for the payload
	kind   windows.Kind // see OutputColumn
	star   bool
	added  bool  // see syntax.SelectItem
	at     int   // of a star: the field that holds the payload
	hidden []int // of a star over devices: fields of the built-in columns
}

// String returns the text of the query in its one spelling.
func (q *Query) String() string { return q.text }

// PartitionKeyIndex returns which of Keys is the column that the source is
// partitioned by, or -1.
func (q *Query) PartitionKeyIndex() int { return q.partitionKeyAt }

// Column returns the name of the output's first column that is one of these expressions,
// written as Expr.String does; "" if none is.
func (q *Query) Column(expressions ...string) string {
	for i := range q.outputs {
		if out := &q.outputs[i]; out.expr != nil && slices.Contains(expressions, out.expr.text) {
			return out.name
		}
	}
	return ""
}

// KeyColumn returns the name of the output's first column that is a group key, "" if none is.
func (q *Query) KeyColumn(i int) string {
	for at := range q.outputs {
		if out := &q.outputs[at]; out.expr != nil && out.expr.key == i+1 {
			return out.name
		}
	}
	return ""
}

// Fits reports whether the record in env has the types that CREATE TABLE says; what does not
// is in env.Errors.
func (q *Query) Fits(env *Env) bool {
	for _, x := range q.fits {
		x.Eval(env)
	}
	return len(env.Errors) == 0
}

// Accept reports whether WHERE is true for the record in env.
func (q *Query) Accept(env *Env) bool {
	env.forget()
	return q.Where == nil || q.Where.cond(env) == isTrue
}

// Two reasons for which [Query.EventTime] fails. Their dead letters have the same code, so a reader of dead
// letters tells them apart by these constants.
const (
	ReasonNullTime   = "the value of TIMESTAMP BY is NULL or missing"
	ReasonNoDatetime = "the value of TIMESTAMP BY is not a datetime"
)

// EventTime evaluates TIMESTAMP BY. False means that the record has no usable
// time and must not be processed (semantics 1.4); why is in env.Errors. The
// query must have Timestamp set.
func (q *Query) EventTime(env *Env) (windows.Tick, bool) {
	v := q.Timestamp.Eval(env)
	env.work = 0 // queries that share their times evaluate them once, so nothing else may depend on it
	switch v.Kind() {
	case windows.Datetime:
		return v.Datetime(), true
	case windows.String:
		if t, ok := parseDatetime(v.Str()); ok {
			return t, true
		}
	}

	reason := ReasonNoDatetime
	switch {
	case v.IsNull():
		reason = ReasonNullTime
	case isNumber(&v):
		reason = epochReason(q.Timestamp, &v)
	case v.Kind() == windows.String:
		if _, ok := parseNumber(v.Str()); ok {
			reason = epochReason(q.Timestamp, &v)
		}
	}
	if len(env.Errors) < MaxRowErrors {
		env.Errors = append(env.Errors, RowError{Expr: q.Timestamp.text, Value: v, Reason: reason})
	}
	return 0, false
}

// TimePlan is the plan of TIMESTAMP BY: queries over one source in which it is the same give
// each record the same time. It is empty where arrival counts.
func (q *Query) TimePlan() string {
	if q.Timestamp == nil {
		return ""
	}
	return fmt.Sprintf("%q %q %d", q.Timestamp.plan, q.Timestamp.folded, q.limits.shares)
}

// InputPlan is the plan of what AppendKey and AppendArgs give. Of queries over one source in
// which it is the same, one can do that for all, and they can have one environment. It is empty
// where that is not so.
func (q *Query) InputPlan() string {
	if q.Window == nil || len(q.applies)+len(q.fits) > 0 {
		return ""
	}
	var b strings.Builder
	fmt.Fprintln(&b, q.limits.shares, q.limits.key)
	for _, w := range q.watched {
		fmt.Fprintf(&b, "watch %q\n", w.text())
	}
	for i := range q.fields {
		fmt.Fprintf(&b, "field %q\n", q.fields[i].id())
	}
	for _, list := range [][]*Expr{q.Keys, q.Args} {
		fmt.Fprintln(&b, len(list))
		for _, x := range list {
			fmt.Fprintf(&b, "%q %q %q\n", x.plan, x.folded, x.text) // errors have the text
		}
	}
	return b.String()
}

// AppendKey appends the tuple-encoded group key of the record in env, and sets env.KeyFloats.
func (q *Query) AppendKey(dst []byte, env *Env) []byte {
	env.KeyFloats = windows.KeyFloats{}
	return q.appendTuple(dst, q.Keys, env)
}

// AppendOver appends the tuple-encoded key of the record's timeline.
func (q *Query) AppendOver(dst []byte, env *Env) []byte { return q.appendTuple(dst, q.Over, env) }

func (q *Query) appendTuple(dst []byte, keys []*Expr, env *Env) []byte {
	env.forget()
	from := len(dst)
	for _, k := range keys {
		if v := k.eval(env); v.Kind() == windows.String {
			dst = windows.AppendStringTuple(dst, v.Str())
		} else {
			env.KeyFloats.Note(&v)
			dst = windows.AppendTuple(dst, v)
		}
		if len(dst)-from > maxKey {
			break
		}
	}
	switch size := len(dst) - from; {
	case size > q.limits.key:
		q.refuseKey(env)
		return dst[:from]
	case size > shortText:
		env.spend(size * textWork)
	}
	return dst
}

// AppendArgs appends the values of the aggregates' arguments for the record in
// env. They may alias the record, and are valid until env has its next record or row.
func (q *Query) AppendArgs(dst []windows.Value, env *Env) []windows.Value {
	env.forget()
	env.scratch.begin()
	from := len(dst)
	for _, a := range q.Args {
		dst = append(dst, a.eval(env))
	}
	env.scratch.inUse = false
	for _, w := range q.watched {
		env.doubt(w.doubtful).Extreme(env.Remarks, &dst[from+w.arg], nil)
	}
	if q.limits.finite {
		q.limitArgs(dst[from:], env)
	}
	return dst
}

// Reorder returns what windows.Options needs to read the ordered lists of the releases up to 0.4.
func (q *Query) Reorder() []func(entry []windows.Value) bool { return q.reorder }
