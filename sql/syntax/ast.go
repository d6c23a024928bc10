package syntax

import (
	"slices"

	"github.com/gemello/gemello/windows"
)

// Script is a parsed text.
type Script struct {
	Tables     []*CreateTable
	Statements []*Statement
	Notes
}

// Notes are what the parser has noticed about a script as a whole.
type Notes struct {
	Warnings []Warning
	// Borrows says that the script has an operator or a function from another dialect, such as FILTER or ILIKE.
	Borrows bool
	// ReadsClock says that the script calls now().
	ReadsClock bool
	// Parameters has the n of each literal that stands for $n. The parameters in Counts are numbers of rows
	// instead, and those in Arrays follow ANY or ALL.
	Parameters     map[*Literal]int
	Counts, Arrays []int
	// ExactNames has the positions of the columns whose last name is in double quotes, in PostgreSQL's dialect.
	ExactNames map[Pos]bool
}

type CreateTable struct {
	Pos     Pos
	Name    string
	Columns []ColumnDef
}

type ColumnDef struct {
	Name string
	Kind windows.Kind
}

// Statement is one WITH … with the queries that may use its steps.
type Statement struct {
	Pos     Pos
	With    []Step
	Queries []*Select
}

// Step is a named step of WITH; its queries are joined by UNION.
type Step struct {
	Pos     Pos
	Name    string
	Columns []string // of name(a, b), which only a finite script can have
	Queries []*Select
	// Recursive says that the step follows WITH RECURSIVE.
	Recursive bool
}

// Select is one SELECT, as it was written or as the compiler has rewritten it.
type Select struct {
	Pos Pos
	// Union says that its rows go where those of the query before it go: UNION, which
	// keeps duplicates, as UNION ALL does.
	Union bool
	Top   *IntLit
	FiniteClauses
	Items []SelectItem
	Into  *NameRef
	From  *SourceItem
	Joins []*Join
	// Applies multiply each record, one after the other.
	Applies []*ApplyClause
	// Parts is how many queries aggregate into the same groups, where there are windows over a
	// union; they stand together. 0: the query has its groups alone.
	Parts int
	// Branches are those of the calls of user functions in the query.
	Branches CallBranches
	// Input is the step whose rows the query reads; nil: it reads a source.
	Input *Select
	// Operation is set for the node of an operator, whose items only name its columns.
	Operation *Operation
	// Match is set for the query that stands for MATCH_RECOGNIZE.
	Match *MatchClause
	// Actor is the NAME of actor.NAME(…), in the step that stands for that source and in the operator's node.
	Actor string
	// Fits are the casts to the types of CREATE TABLE, which every record must stand.
	Fits   []Expr
	Where  Expr
	Group  []GroupItem
	Having Expr
	Emit   *EmitClause
	Grace  *Span
	Hold   *HoldClause
	// Bounds is the position of WINDOW BOUNDS START, nil without it.
	Bounds *Pos
	// Resolved says that the columns need no alias any more: see steps.resolve.
	Resolved bool
	// Feed is set for the node that stands for the rows of another stage, and has their columns.
	Feed []FeedColumn
}

type NameRef struct {
	Pos  Pos
	Name string
}

type IntLit struct {
	Pos Pos
	N   int64
}

// SelectItem is *, alias.*, column.*, or an expression with an optional alias.
type SelectItem struct {
	Pos       Pos
	Star      bool
	Qualifier []string // before .*
	Bracketed bool     // of Qualifier: see ColumnRef
	Expr      Expr     // of a star whose names are resolved: the record, nil for that of the source
	Alias     string
	// Implied says that the text has no alias, and the parser has chosen this one.
	Implied bool
	// Added marks the column of an APPLY that * includes. The text of a plan leaves it out.
	Added bool
	// Hidden marks an item such as v * 10 AS v to the right of *, whose column v comes first.
	Hidden bool
	// Twin has the twin columns of a star's source, in the order of starTwins.wanted.
	Twin []Expr
}

// SourceItem is what stands after FROM or JOIN.
type SourceItem struct {
	Pos       Pos
	Name      string
	Sub       []*Select // a step without a name, in brackets
	Alias     string
	Timestamp Expr
	Over      []Expr
	OverPos   Pos
	Dedup     DedupClause
	Partition []Expr
	PartPos   Pos
	PartCount *IntLit
	// Reference is set, and Name is not, in a step that reads reference data: see [ReferenceJoin].
	Reference string
	FiniteSource
}

type ApplyClause struct {
	Pos      Pos
	Number   int // in the text, from 1; 0: names have not been resolved
	Outer    bool
	Function string
	Arg      Expr
	Alias    string
	// Reference is set for a JOIN with reference data, whose ON is Arg.
	Reference *ReferenceJoin
}

type Join struct {
	Pos  Pos
	Left bool
	// Kind is RIGHT, FULL or CROSS for those joins, and empty for inner and left joins.
	Kind string
	Item *SourceItem
	On   Expr
	// Using has the columns of USING (a, b), which takes the place of On.
	Using []NameRef
}

// GroupItem is an expression, one window, or Windows(…).
type GroupItem struct {
	Pos     Pos
	Expr    Expr
	Windows []*WindowDef
	Multi   bool
}

type WindowKind uint8

const (
	Tumbling WindowKind = iota
	Hopping
	Sliding
	Session
	Snapshot   // GROUP BY System.Timestamp(): all that has one time, a window of one tick
	WholeRange // of a finite query that aggregates without a window
)

func (k WindowKind) String() string {
	return [...]string{"TumblingWindow", "HoppingWindow", "SlidingWindow", "SessionWindow", "System.Timestamp", "WholeRange"}[k]
}

type WindowDef struct {
	Pos    Pos
	Kind   WindowKind
	Size   Span
	Hop    Span     // hopping; for a session the longest duration
	Offset *Span    // tumbling and hopping
	By     []Expr   // of a session
	Zone   *Literal // of a tumbling window of days
	Named  bool     // inside Window('id', …)
	ID     string

	Listed   bool // it is one of several in Windows(…), which has been expanded
	Gathered bool // it is a window with an operator, and has been lowered
}

// Span is a length of time as written.
type Span struct {
	Pos  Pos
	Unit Unit
	N    int64
}

type EmitClause struct {
	Pos   Pos
	Early bool
	Every Span
	Wall  bool
}

// Expr is an expression node.
type Expr interface{ Position() Pos }

// Position makes every node that embeds a Pos an [Expr].
func (p Pos) Position() Pos { return p }

type (
	// ColumnRef is a, a.b or a.b.c; what the first name means is decided when
	// the query is compiled.
	ColumnRef struct {
		Pos
		Path []string
		// Own says that Path begins in the record of the source, whatever its name or
		// alias is, or in what an APPLY gives, if Apply is its number.
		Own   bool
		Apply int
		// NamesSource says that the name is also that of the step that the query reads, whose
		// record it means if the step has no such column.
		NamesSource bool
		// OrRecord says that the name is also the alias of the source and stands where a record
		// makes sense. It means the whole record if that has no such member.
		OrRecord bool
		// Bracketed says that the second name is [$time] or [$tags], which is a member even after the name of a source.
		Bracketed bool
		// Unqualified says that the first name is followed by -> or ->>, so it is that of a column.
		Unqualified bool
		// Item is what the name means in the HAVING of a step, where it is an alias of that step.
		Item Expr
	}

	// MemberExpr is a member of a record that is no column: (x).a.b, f(x).a.
	MemberExpr struct {
		Pos
		X    Expr
		Path []string
	}

	Literal struct {
		Pos
		Value windows.Value
		// InPlan is nil except for true and false, which plans spell as a column: see spelled.go.
		InPlan *ColumnRef
	}

	// UnaryExpr is -x, +x, ~x or NOT x.
	UnaryExpr struct {
		Pos
		Op string
		X  Expr
	}

	BinaryExpr struct {
		Pos
		Op   string
		X, Y Expr
	}

	IsNull struct {
		Pos
		X   Expr
		Not bool
	}

	Between struct {
		Pos
		X, Lo, Hi Expr
		Not       bool
	}

	InList struct {
		Pos
		X    Expr
		List []Expr
		Not  bool
	}

	Like struct {
		Pos
		X, Pattern Expr
		Not        bool
	}

	CaseExpr struct {
		Pos
		Operand Expr // nil: searched form
		Whens   []When
		Other   Expr // nil: NULL
	}

	When struct{ Cond, Then Expr }

	CastExpr struct {
		Pos
		X    Expr
		Kind windows.Kind
		Try  bool
	}

	Call struct {
		Pos
		// Name is as written, dotted for udf.f and System.Timestamp.
		Name     string
		Args     []Expr
		Star     bool // COUNT(*)
		Distinct bool
		Over     *OverClause
		// Sub is set for a subquery, and Planned instead, which counts from 1, once the subquery has a plan.
		Sub     []*Select
		Planned int
		// OfRecord marks a System.Timestamp() that stands for a column, and is never the end of a window.
		OfRecord bool
		// Gaps marks the TIME_BUCKET that stands for time_bucket_gapfill, and has its start and finish, if any.
		Gaps *[2]Expr
	}
)

type OverClause struct {
	Pos       Pos
	Partition []Expr
	Order     []Order
	Limit     *Span
	When      Expr
	// Within says that Order is that of an aggregate's values, as in WITHIN GROUP (ORDER BY x).
	Within bool
	// Window is set for a window function of standard SQL.
	Window *WindowClause
}

type Order struct {
	X    Expr
	Desc bool
}

// Analytic reports whether OVER makes a function of the records before the one at hand.
func (o *OverClause) Analytic() bool {
	return o != nil && (len(o.Partition) > 0 || o.Limit != nil || o.When != nil)
}

// DedupClause is DEDUPLICATE BY before it is compiled. A source without the clause has no keys.
type DedupClause struct {
	Pos      Pos
	Keys     []Expr
	Within   Span
	Deferred bool
}

// HoldClause is HOLD with its duration.
type HoldClause struct {
	Span
	// Written is the query before steps and operators have changed it, for the advice in an error.
	Written *Select
}

// IsCalled reports whether a name means the source: its alias, or without one its name.
func (s *SourceItem) IsCalled(name string) bool {
	if s.Alias != "" {
		return EqualNames(name, s.Alias)
	}
	return EqualNames(name, s.Name)
}

// Aliased returns the expression of the item that a column names by its alias, or nil.
func (s *Select) Aliased(x *ColumnRef) Expr {
	for _, item := range slices.Backward(s.Items) {
		if len(x.Path) == 1 && !item.Star && !item.Added && EqualNames(item.Alias, x.Path[0]) {
			return item.Expr
		}
	}
	return nil
}

// IsSnapshot reports whether an item of GROUP BY is the window of all records with the same time.
// Beside another window, System.Timestamp() is a key.
func (s *Select) IsSnapshot(x Expr) bool {
	t, ok := InPlan(x).(*Call)
	return ok && t.Name == "System.Timestamp" && !slices.ContainsFunc(s.Group, func(g GroupItem) bool { return g.Expr == nil })
}
