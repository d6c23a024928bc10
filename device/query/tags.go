package query

import "strings"

// Tags returns the tags that the query reads, each as the names below tags. An empty path stands for all
// tags. The columns * and tags do not count, because they only show each device's own twin.
func (q *Query) Tags() (tags [][]string) {
	add := func(p *Path) {
		if p != nil && p.field == FieldTags {
			tags = append(tags, namesOf(p.Steps[1:]))
		}
	}
	eachPath(q.Where, add)
	add(q.GroupBy)
	for _, term := range q.OrderBy {
		eachPath(term.Expr, add)
	}
	for _, item := range q.Items {
		if item.Path != nil && len(item.Path.Steps) > 1 {
			add(item.Path)
		}
	}
	return tags
}

// Tags is like [Query.Tags]. twinInBody says that the bodies of the route's messages are twins or twin changes.
func (r *Route) Tags(twinInBody bool) (tags [][]string) {
	eachPath(r.where, func(p *Path) {
		if (p.field == fieldTwin || p.field == fieldBody && twinInBody) && len(p.Steps) > 1 && strings.EqualFold(p.Steps[1].Name, "tags") {
			tags = append(tags, namesOf(p.Steps[2:]))
		}
	})
	return tags
}

// ConditionTags returns the tags that some conditions read. An invalid condition selects no device, and
// so reads no tag.
func ConditionTags(conditions ...string) (tags [][]string) {
	for _, text := range conditions {
		if q, err := ParseCondition(text); err == nil {
			tags = append(tags, q.Tags()...)
		}
	}
	return tags
}

// namesOf returns the names before the first index, because an array changes only as a whole.
func namesOf(steps []Step) []string {
	names := []string{}
	for i := 0; i < len(steps) && !steps[i].IsIndex; i++ {
		names = append(names, steps[i].Name)
	}
	return names
}

// eachPath visits every path that an expression can read, including both meanings of tags.line-1.
func eachPath(x Expr, visit func(*Path)) {
	switch x := x.(type) {
	case *Path:
		visit(x)
	case *numbered:
		visit(x.name)
		eachPath(x.minus, visit)
	case *Unary:
		eachPath(x.X, visit)
	case *Binary:
		eachPath(x.X, visit)
		eachPath(x.Y, visit)
	case *In:
		eachPath(x.X, visit)
	case *Call:
		for _, arg := range x.Args {
			eachPath(arg, visit)
		}
	}
}
