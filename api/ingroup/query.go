package ingroup

import (
	"fmt"
	"slices"

	"github.com/gemello/gemello/api/rest"
	"github.com/gemello/gemello/device/query"
)

// noScope is a text that equals no scope.
const noScope = " "

// errScope refuses what could spell out the ID of a gateway outside the group, or count its children.
var errScope = fmt.Errorf("%w: a user who is limited to a group of devices can only select deviceScope and parentScopes, or compare them with a whole scope, "+
	"as in deviceScope = 'SCOPE' or ARRAY_CONTAINS(parentScopes, 'SCOPE'); remove their other uses from the query", rest.ErrForbidden)

// Restrict returns a query that has only the group's rows. The rows must still pass through [View.Row].
func (v *View) Restrict(q *query.Query) (*query.Query, error) {
	if v == nil {
		return q, nil
	}
	limited := *q
	if q.From == query.Jobs {
		limited.JobGroup = v.group.String()
		return &limited, nil
	}
	if q.GroupBy != nil && isScope(q.GroupBy) || slices.ContainsFunc(q.OrderBy, func(t query.OrderTerm) bool { return sortsByScope(q, t) }) ||
		slices.ContainsFunc(q.Items, func(it query.Item) bool { return it.Aggregate != query.NoAggregate && isScope(it.Path) }) {
		return nil, errScope
	}
	var err error
	if limited.Where, err = v.withoutHiddenScopes(q.Where); err != nil {
		return nil, err
	}
	if q.From == query.Devices {
		return v.group.Restrict(&limited)
	}
	// The twin of that module lists the gateway's clients.
	others, err := query.ParseCondition("FROM devices.modules WHERE moduleId != '" + HubModule + "'")
	if err != nil {
		return nil, err
	}
	if limited.Where != nil {
		others.Where = &query.Binary{Op: query.And, X: others.Where, Y: limited.Where}
	}
	limited.Where, limited.Owner = others.Where, v.group.Condition().Where
	return &limited, nil
}

// CheckStored is [View.Restrict] for the conditions of jobs and campaigns, which are stored as they were
// written. It refuses a condition in which Restrict would replace a scope. It ignores an invalid condition,
// which the caller reports.
func (v *View) CheckStored(conditions ...string) error {
	if v == nil {
		return nil
	}
	strict := NewView(v.group, func(gateway string) (bool, error) {
		shown, err := v.Shows(gateway)
		if err == nil && !shown {
			err = fmt.Errorf("%w: the condition names the scope of a gateway that is not in your group of devices; select the devices by their tags or IDs", rest.ErrForbidden)
		}
		return shown, err
	})
	for _, text := range conditions {
		if q, err := query.ParseCondition(text); err == nil {
			if _, err := strict.Restrict(q); err != nil {
				return err
			}
		}
	}
	return nil
}

func isScope(p *query.Path) bool {
	return p != nil && (p.Field() == query.FieldDeviceScope || p.Field() == query.FieldParentScopes)
}

func readsScope(x query.Expr) bool {
	return slices.ContainsFunc((&query.Query{Where: x}).Uses(), func(u query.Use) bool { return isScope(u.Path) })
}

func sortsByScope(q *query.Query, t query.OrderTerm) bool {
	return t.Column >= 0 && isScope(q.Items[t.Column].Path) || t.Column < 0 && readsScope(t.Expr)
}

// isField reports whether an expression is just that field.
func isField(x query.Expr, f query.Field) bool {
	p, ok := x.(*query.Path)
	return ok && p.Field() == f && len(p.Steps) == 1
}

// withoutHiddenScopes returns a condition that treats the scope of a gateway outside the group as a scope
// that no device has.
func (v *View) withoutHiddenScopes(x query.Expr) (query.Expr, error) {
	if !readsScope(x) {
		return x, nil
	}
	switch x := x.(type) {
	case *query.Unary:
		operand, err := v.withoutHiddenScopes(x.X)
		return &query.Unary{Op: x.Op, X: operand}, err
	case *query.Binary:
		return v.binaryWithoutHiddenScopes(x)
	case *query.In:
		if isField(x.X, query.FieldDeviceScope) {
			in := &query.In{Not: x.Not, X: x.X}
			for _, value := range x.List {
				scope, err := v.scopeConstant(&query.Const{Value: value})
				if err != nil {
					return nil, err
				}
				in.List = append(in.List, scope.Value)
			}
			return in, nil
		}
	case *query.Call:
		if x.Func.Name == "ARRAY_CONTAINS" && isField(x.Args[0], query.FieldParentScopes) {
			scope, err := v.scopeConstant(x.Args[1])
			return &query.Call{Func: x.Func, Args: []query.Expr{x.Args[0], scope}}, err
		}
	}
	return nil, errScope
}

func (v *View) binaryWithoutHiddenScopes(x *query.Binary) (query.Expr, error) {
	if x.Op == query.Equal || x.Op == query.NotEqual {
		for _, sides := range [][2]query.Expr{{x.X, x.Y}, {x.Y, x.X}} {
			if isField(sides[0], query.FieldDeviceScope) {
				scope, err := v.scopeConstant(sides[1])
				return &query.Binary{Op: x.Op, X: sides[0], Y: scope}, err
			}
		}
	}
	left, err := v.withoutHiddenScopes(x.X)
	if err != nil {
		return nil, err
	}
	right, err := v.withoutHiddenScopes(x.Y)
	return &query.Binary{Op: x.Op, X: left, Y: right}, err
}

// scopeConstant returns what a scope may be compared with in place of x. It refuses the empty text, which
// would tell a device without a parent from a device whose parent is hidden.
func (v *View) scopeConstant(x query.Expr) (*query.Const, error) {
	c, ok := x.(*query.Const)
	if !ok {
		return nil, errScope
	}
	scope, _ := c.Value.Text()
	if scope == "" {
		return nil, errScope
	}
	if shown, err := v.showsScope(scope); !shown {
		return &query.Const{Value: query.OfString(noScope)}, err
	}
	return c, nil
}
