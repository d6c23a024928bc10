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
	switch x := Released(x).(type) {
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
