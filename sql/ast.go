package sql

import "github.com/gemello/gemello/windows"

// script is a parsed text.
type script struct {
	tables     []*createTable
	statements []*statement
	notes
}

// notes are what the parser has noticed about a script as a whole.
type notes struct {
	warnings []Warning
	// everyday is the first construct that came with [windows.Rules5] from other dialects, or nil.
	everyday *nameRef
	// readsClock says that the script calls now().
	readsClock bool
	// parameters has the n of each literal that stands for $n. The parameters in counts are numbers of rows
	// instead, and those in arrays follow ANY or ALL.
	parameters     map[*literal]int
	counts, arrays []int
	// exactNames has the positions of the columns whose last name is in double quotes, in PostgreSQL's dialect.
	exactNames map[Pos]bool
}

type createTable struct {
	pos     Pos
	name    string
	columns []columnDef
}

type columnDef struct {
	name string
	typ  windows.Kind
}

// statement is one WITH … with the queries that may use its steps.
type statement struct {
	pos     Pos
	with    []cte
	queries []*selectStmt
}

// cte is a named step; its queries are joined by UNION.
type cte struct {
	pos     Pos
	name    string
	columns []string // of name(a, b), which only a finite script can have
	queries []*selectStmt
}

type selectStmt struct {
	pos Pos
	// union says that its rows go where those of the query before it go: UNION, which
	// keeps duplicates, as UNION ALL does.
	union bool
	top   *intLit
	finiteClauses
	items []selectItem
	into  *nameRef
	from  *sourceItem
	joins []*join
	// applies multiply each record, one after the other.
	applies []*applyClause
	// parts is how many queries aggregate into the same groups, where there are windows over a
	// union; they stand together. 0: the query has its groups alone.
	parts int
	// branches are those of the calls of user functions in the query.
	branches callBranches
	// input is the step whose rows the query reads; nil: it reads a source.
	input *selectStmt
	// operation is set for the node of an operator, whose items only name its columns.
	operation *operation
	// match is set for the query that stands for MATCH_RECOGNIZE.
	match *matchClause
	// actor is the NAME of actor.NAME(…), in the step that stands for that source and in the operator's node.
	actor string
	// fits are the casts to the types of CREATE TABLE, which every record must stand.
	fits   []expr
	where  expr
	group  []groupItem
	having expr
	emit   *emitClause
	grace  *span
	hold   *holdClause
	// bounds is the position of WINDOW BOUNDS START, nil without it.
	bounds *Pos
	// resolved says that the columns need no alias any more: see steps.resolve.
	resolved bool
	// feed is set for the node that stands for the rows of another stage, and has their columns.
	feed []feedColumn
}

// feedColumn is a column of the rows that one stage passes to another.
type feedColumn struct {
	name string
	typ  Type
}

type nameRef struct {
	pos  Pos
	name string
}

type intLit struct {
	pos Pos
	n   int64
}

// selectItem is *, alias.*, column.*, or an expression with an optional alias.
type selectItem struct {
	pos       Pos
	star      bool
	qualifier []string // before .*
	expr      expr     // of a star whose names are resolved: the record, nil for that of the source
	alias     string
	// implied says that the text has no alias, and the parser has chosen this one.
	implied bool
	// added marks the column of an APPLY that * includes. It is left out of the plan and under
	// Env.Legacy, because * did not include it at first.
	added bool
	// hidden marks an item such as v * 10 AS v to the right of *, whose column v comes first.
	hidden bool
	// twin has the twin columns of a star's source, in the order of starTwins.wanted.
	twin []expr
}

type sourceItem struct {
	pos       Pos
	name      string
	sub       []*selectStmt // a step without a name, in brackets
	alias     string
	timestamp expr
	over      []expr
	overPos   Pos
	dedup     dedupClause
	partition []expr
	partPos   Pos
	partCount *intLit
	// reference is set, and name is not, in a step that reads reference data: see referenceJoin.
	reference string
	finiteSource
}

type applyClause struct {
	pos      Pos
	number   int // in the text, from 1; 0: names have not been resolved
	outer    bool
	function string
	arg      expr
	alias    string
	// reference is set for a JOIN with reference data, whose ON is arg.
	reference *referenceJoin
	// formerName says that the text has GetElements, as GetArrayElements was first called.
	formerName bool
}

type join struct {
	pos  Pos
	left bool
	// kind is RIGHT, FULL or CROSS for those joins, and empty for inner and left joins.
	kind string
	item *sourceItem
	on   expr
	// using has the columns of USING (a, b), which takes the place of on.
	using []nameRef
}

// groupItem is an expression, one window, or Windows(…).
type groupItem struct {
	pos     Pos
	expr    expr
	windows []*windowDef
	multi   bool
}

type windowKind uint8

const (
	tumbling windowKind = iota
	hopping
	sliding
	session
	snapshot   // GROUP BY System.Timestamp(): all that has one time, a window of one tick
	wholeRange // of a finite query that aggregates without a window
)

func (k windowKind) String() string {
	return [...]string{"TumblingWindow", "HoppingWindow", "SlidingWindow", "SessionWindow", "System.Timestamp", "WholeRange"}[k]
}

type windowDef struct {
	pos    Pos
	kind   windowKind
	size   span
	hop    span     // hopping; for a session the longest duration
	offset *span    // tumbling and hopping
	by     []expr   // of a session
	zone   *literal // of a tumbling window of days
	named  bool     // inside Window('id', …)
	id     string

	listed   bool // it is one of several in Windows(…), which has been expanded
	gathered bool // it is a window with an operator, and has been lowered
}

// span is a length of time as written.
type span struct {
	pos  Pos
	unit unit
	n    int64
}

type emitClause struct {
	pos   Pos
	early bool
	every span
	wall  bool
}

// expr is an expression node.
type expr interface{ position() Pos }

func (p Pos) position() Pos { return p }

type (
	// columnRef is a, a.b or a.b.c; what the first name means is decided when
	// the query is compiled.
	columnRef struct {
		Pos
		path []string
		// own says that path begins in the record of the source, whatever its name or
		// alias is, or in what an APPLY gives, if apply is its number.
		own   bool
		apply int
		// namesSource says that the name is also that of the step that the query reads, whose
		// record it means if the step has no such column.
		namesSource bool
		// orRecord says that the name is also the alias of the source and stands where a record
		// makes sense. It means the whole record if that has no such member.
		orRecord bool
		// item is what the name means in the HAVING of a step, where it is an alias of that step.
		item expr
	}

	// memberExpr is a member of a record that is no column: (x).a.b, f(x).a.
	memberExpr struct {
		Pos
		x    expr
		path []string
	}

	literal struct {
		Pos
		value windows.Value
	}

	// unaryExpr is -x, +x, ~x or NOT x.
	unaryExpr struct {
		Pos
		op string
		x  expr
	}

	binaryExpr struct {
		Pos
		op   string
		x, y expr
	}

	isNull struct {
		Pos
		x   expr
		not bool
	}

	between struct {
		Pos
		x, lo, hi expr
		not       bool
	}

	inList struct {
		Pos
		x    expr
		list []expr
		not  bool
	}

	like struct {
		Pos
		x, pattern expr
		not        bool
	}

	caseExpr struct {
		Pos
		operand expr // nil: searched form
		whens   []when
		other   expr // nil: NULL
	}

	when struct{ cond, then expr }

	castExpr struct {
		Pos
		x   expr
		typ windows.Kind
		try bool
	}

	call struct {
		Pos
		// name is as written, dotted for udf.f and System.Timestamp.
		name     string
		args     []expr
		star     bool // COUNT(*)
		distinct bool
		over     *overClause
		// sub is set for a subquery, and Planned instead, which counts from 1, once the subquery has a plan.
		sub     []*selectStmt
		planned int
		// ofRecord marks a System.Timestamp() that stands for a column, and is never the end of a window.
		ofRecord bool
	}
)

type overClause struct {
	pos       Pos
	partition []expr
	order     []order
	limit     *span
	when      expr
	// within says that order is that of an aggregate's values, as in WITHIN GROUP (ORDER BY x).
	within bool
	// window is set for a window function of standard SQL.
	window *windowClause
}

type order struct {
	x    expr
	desc bool
}
