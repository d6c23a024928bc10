package syntax

// Operation is an operator with its inputs, before they are compiled.
type Operation struct {
	// Keys is the number of leading columns on each side whose values bring rows together.
	Keys  int
	Sides [][]*Select
}

// FeedColumn is a column of the rows that one stage passes to another.
type FeedColumn struct {
	Name string
	Type Type
}

// A ReferenceJoin is the part of an APPLY that makes it a JOIN with reference data. Such a join
// keeps no state: it multiplies each record by the rows that match, as an APPLY does by the elements
// of an array. So it is lowered to an APPLY whose argument is the ON condition, and works wherever
// an APPLY works:
//
//	SELECT d.temp, site FROM devices d LEFT JOIN sites s ON d.deviceId = s.id
//
// is compiled like
//
//	SELECT d.temp, COALESCE(d.site, s.site) AS site FROM devices d OUTER APPLY (rows of sites with d.deviceId = s.id) AS s
//
// A step that reads reference data is a query without a source, whose first APPLY gives all rows of
// the table. Steps over that step are inlined as usual. The join runs the result once for each
// version of the data, and looks its rows up like those of a table.
//
// Why the plan does not know the table's columns: a new version may have other columns, and must
// not change the plan, or the pipeline would lose its windows.
type ReferenceJoin struct {
	Name  string    // of the reference or the step
	Steps []*Select // nil if the join reads the reference itself
}

// CallBranches says, by the position of a call of a user function, which part of a UNION the call's
// SELECT reads. A call before the UNION has no entry, so that its value is the same in all parts.
type CallBranches map[Pos]int

// RecordExpr is the record that a step selects, for functions that are about whole records.
type RecordExpr struct {
	Pos
	Items []SelectItem
}

// IsRecord reports whether x is the record of the source.
func IsRecord(x Expr) bool {
	r, ok := x.(*ColumnRef)
	return ok && r.Own && r.Apply == 0 && len(r.Path) == 0
}

// GroupRef is a group key by its place, in SELECT and HAVING of a part of a union.
type GroupRef struct {
	Pos
	At int  // among the keys
	Of Expr // as the query says it
}
