package syntax

import (
	"strconv"
	"strings"
)

// EqualNames compares names as queries do.
func EqualNames(a, b string) bool { return strings.EqualFold(a, b) }

// TwinsSource is the name of the source that has one record for each device.
const TwinsSource = "$twins"

// TwinText is how a script writes TwinColumn.
const TwinText = "$twin"

// TwinColumn is the first name in the path of a twin column. It ends in an invisible character,
// because [$twin] in brackets is a field of the payload.
const TwinColumn = TwinText + "\u2060"

// TagsText is how a script writes TagsColumn.
const TagsText = "$tags"

// TagsColumn is the first name in the path of a tag as it was at the event time. It is marked like TwinColumn.
const TagsColumn = TagsText + "\u2060"

// IsTwinColumn reports whether a name is TwinColumn or TagsColumn, whose values both come from the sender's twin.
func IsTwinColumn(name string) bool { return name == TwinColumn || name == TagsColumn }

// MeasuredText is how a script writes MeasuredColumn.
const MeasuredText = "$time"

// MeasuredColumn is the name of the column $time in a path. Like TwinColumn, it ends in an invisible
// character, because [$time] in brackets is a field of the payload.
const MeasuredColumn = MeasuredText + "\u2060"

// builtinAfterSource returns the built-in column that the second name of a path means after the name of a source,
// unless that name is in brackets. It returns "" for a path without such a name.
func builtinAfterSource(path []string) string {
	switch {
	case len(path) == 2 && EqualNames(path[1], MeasuredText):
		return MeasuredColumn
	case len(path) >= 2 && EqualNames(path[1], TagsText):
		return TagsColumn
	}
	return ""
}

// AfterSource returns the rest of a column's path whose first name is that of a source. There, $time and $tags
// are the built-in columns, although the lexer has taken them for members.
func (x *ColumnRef) AfterSource() []string {
	if builtin := builtinAfterSource(x.Path); builtin != "" && !x.Bracketed {
		return append([]string{builtin}, x.Path[2:]...)
	}
	return x.Path[1:]
}

// QualifierColumn returns the column whose members the item column.* selects.
func (i *SelectItem) QualifierColumn() *ColumnRef {
	return &ColumnRef{Pos: i.Pos, Path: i.Qualifier, Bracketed: i.Bracketed}
}

// StateColumn says how far the row of a window can be trusted: see package windows/doubts. Unlike $time, it is
// an ordinary name, so a member of that name comes first. Payloads had such members before there was the column.
const StateColumn = "$state"

// StartColumn and EndColumn are the bounds of the period that the row of a window stands for. They are ordinary
// names, like StateColumn.
const StartColumn, EndColumn = "$start", "$end"

// WrittenAs returns the name that a step's column has if it selects name without an alias.
func WrittenAs(name string) string {
	if name == MeasuredColumn {
		return MeasuredText
	}
	return name
}

// UnnamedColumn is PostgreSQL's name for a column that is an expression.
const UnnamedColumn = "?column?"

// DefaultName names a column without an alias: the last name of a column, a
// function in lower case, else its place in the list from 1.
func DefaultName(x Expr, i int) string {
	switch x := InPlan(x).(type) {
	case *ColumnRef:
		switch x.Path[len(x.Path)-1] {
		case TwinColumn:
			return "twin"
		case TagsColumn:
			return "tags"
		}
		return WrittenAs(x.Path[len(x.Path)-1])
	case *Call:
		if x.Name == "System.Window" {
			return "Id"
		}
		if x.Name == AtTimeZone {
			return DefaultName(x.Args[0], i)
		}
		if !IsOperator(x.Name) {
			return strings.ToLower(x.Name[strings.LastIndexByte(x.Name, '.')+1:])
		}
	}
	return "col" + strconv.Itoa(i+1)
}
