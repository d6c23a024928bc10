package sql

import "strings"

func (q *Query) plan() string {
	var b strings.Builder
	q.writePlan(&b, q.describe)
	return b.String()
}

func (q *Query) statePlan() string {
	var b strings.Builder
	q.writePlan(&b, q.describeState)
	return b.String()
}
