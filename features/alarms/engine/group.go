package engine

import (
	"context"
	"fmt"
	"strings"
	"time"

	"github.com/gemello/gemello/device/group"
)

// View is the part of the alarms that belongs to a group of devices. It has only the alarms of rules that
// read the messages of devices and have one alarm for each device.
//
// The node that runs the rules looks up the group's members, so a request carries only the condition.
type View struct {
	engine *Engine
	group  string // "" for all alarms
}

// In returns the view of a group, or of all alarms if g is nil.
func (e *Engine) In(g *group.Group) View { return View{e, g.String()} }

// groupOp precedes the operation of a request with a group on its way to another node. Release 0.7
// sends it too.
const groupOp = "group-"

func (q request) toWire() request {
	if q.Group != "" {
		q.Op = groupOp + q.Op
	}
	return q
}

func (q request) fromWire() request {
	q.Op = strings.TrimPrefix(q.Op, groupOp)
	return q
}

// answerInGroup is answerHere for a request that may have a group.
func (e *Engine) answerInGroup(ctx context.Context, q *request) (r response) {
	if q.Group == "" {
		return e.answerHere(ctx, q)
	}
	members, err := group.Watch(ctx, e.o.Groups, q.Group)
	if err == nil {
		defer members.Close()
		limited := *q
		limited.members = func(id string, raised time.Time) bool { return group.Owns(members, id, raised) }
		r = e.answerHere(ctx, &limited)
		// A set that has fallen behind is empty, which must not pass for a group without alarms.
		err = members.Err()
	}
	if err != nil {
		r = response{Count: r.Count}
		r.fail(fmt.Errorf("%s%.0w", err.Error(), ErrUnavailable))
	}
	return r
}
