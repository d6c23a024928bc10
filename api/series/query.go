package series

import (
	"cmp"
	"errors"
	"fmt"
	"net/url"
	"slices"
	"strconv"
	"time"

	"github.com/gemello/gemello/windows/doubts"
)

// Limits of a query and of its result.
const (
	// MaxLines is the number of groups that get their own points.
	MaxLines = 8

	maxPoints, defaultPoints = 1000, 400
	maxRows, defaultRows     = 1000, 100

	maxGroups    = 20_000  // groups that have statistics
	listedGroups = 100     // groups in the result
	maxName      = 256     // bytes of a group's name
	maxRowBytes  = 8 << 10 // bytes of a row in the result
	maxCellBytes = 512     // bytes of a value in such a row
)

// ahead is how much later than its record's timestamp the time in a row may be. It is the default
// tolerance of a pipeline for events that arrive early.
const ahead = 5 * time.Minute

// Query selects the rows and says how to reduce them.
type Query struct {
	// From and To limit the time of the rows. From is included and To is not, but the opposite holds for the end
	// of a window. A zero time sets no limit.
	From, To time.Time
	Time     string   // column with the row's time; empty: its window's end, or else the record's timestamp
	Value    string   // column with the numbers; empty: each row has the value 1
	By       string   // column with the row's group; empty: no groups
	Groups   []string // groups that get points and rows; empty: points for the first groups by name, and all rows
	Find     string   // text that the names of the listed groups contain
	Sort     string   // order of the listed groups: name, highest or lowest
	Points   int      // maximum number of points of a line
	Rows     int      // maximum number of rows
	// AllVersions counts the rows that are replaced or withdrawn too, and ignores the times of windows.
	AllVersions bool
	// Doubts has the doubtful windows of the topic. It is no parameter of the request.
	Doubts doubts.Table
}

// ParseQuery reads a query from the parameters of a request.
func ParseQuery(v url.Values) (q Query, err error) {
	q = Query{Time: v.Get("time"), Value: v.Get("value"), By: v.Get("by"), Groups: v["group"], Find: v.Get("find"), Sort: v.Get("sort")}
	if q.From, err = timeParameter(v, "from"); err != nil {
		return q, err
	}
	if q.To, err = timeParameter(v, "to"); err != nil {
		return q, err
	}
	if q.Points, err = numberParameter(v, "points", 2, maxPoints, defaultPoints); err != nil {
		return q, err
	}
	if q.Rows, err = numberParameter(v, "rows", 0, maxRows, defaultRows); err != nil {
		return q, err
	}
	q.AllVersions, err = strconv.ParseBool(cmp.Or(v.Get("allVersions"), "false"))
	switch {
	case err != nil:
		return q, fmt.Errorf("the parameter 'allVersions' must be true or false, not %.20q", v.Get("allVersions"))
	case !q.To.IsZero() && !q.From.Before(q.To):
		return q, errors.New("the time range is empty; 'from' must be earlier than 'to'")
	case len(q.Groups) > MaxLines:
		return q, fmt.Errorf("the request selects %d groups of the time series; select at most %d", len(q.Groups), MaxLines)
	case len(q.Groups) > 0 && q.By == "":
		return q, errors.New("the parameter 'group' needs the parameter 'by', which names the column to group the rows by")
	case !slices.Contains([]string{"", "name", "highest", "lowest"}, q.Sort):
		return q, fmt.Errorf("the parameter 'sort' must be name, highest or lowest, not %.20q", q.Sort)
	}
	return q, nil
}

// Since returns the timestamp of the oldest record that the query needs, or the zero time if it
// needs all records. There is no such limit at the other end, because a row about the past can be
// written at any later time, for example by a backfill.
func (q *Query) Since() time.Time {
	if q.Time == "" || q.From.IsZero() {
		return q.From
	}
	return q.From.Add(-ahead)
}

func timeParameter(v url.Values, name string) (time.Time, error) {
	if v.Get(name) == "" {
		return time.Time{}, nil
	}
	t, err := time.Parse(time.RFC3339Nano, v.Get(name))
	if err != nil {
		return t, fmt.Errorf("the parameter '%s' must be a time such as 2026-01-31T08:00:00Z, not %.40q", name, v.Get(name))
	}
	return t, nil
}

func numberParameter(v url.Values, name string, least, most, otherwise int) (int, error) {
	if v.Get(name) == "" {
		return otherwise, nil
	}
	n, err := strconv.Atoi(v.Get(name))
	if err != nil || n < least || n > most {
		return 0, fmt.Errorf("the parameter '%s' must be a number from %d to %d, not %.20q", name, least, most, v.Get(name))
	}
	return n, nil
}
