package api

import (
	"fmt"
	"slices"
	"strings"

	"github.com/gemello/gemello/api/rest"
	"github.com/gemello/gemello/users"
)

// permit returns an error unless the user of a call has a right and, if topic is not empty, may
// read that topic. Routes, the calls that a live page makes, and live feeds all go through permit.
func (a *Admin) permit(c *rest.Call, right users.Right, topic string) error {
	u := c.User
	var err error
	switch {
	case !u.May(right) && right == users.ReadHub:
		err = fmt.Errorf("%w: user %q can only read the topics %s; ask an admin for access", rest.ErrForbidden, u.Name, strings.Join(u.Topics, ", "))
	case !u.May(right) && right == users.Operate:
		err = fmt.Errorf("%w: this request requires the operator or admin role, and user %q has the %s role", rest.ErrForbidden, u.Name, u.Role)
	case !u.May(right):
		err = fmt.Errorf("%w: this request requires the admin role, and user %q has the %s role", rest.ErrForbidden, u.Name, u.Role)
	case topic != "" && !u.MayRead(a.o.HubName, topic):
		err = fmt.Errorf("%w: user %q cannot read topic %.250q; run gemello topic list to see the available topics", rest.ErrForbidden, u.Name, topic)
	default:
		return nil
	}
	a.Metrics.Denied.WithLabelValues("permission").Inc()
	return err
}

// topicIn returns the segment of a path that the route calls {topic}, or "" if there is none.
func (r *adminRoute) topicIn(path []string) string {
	if i := slices.Index(strings.Split(r.path, "/"), "{topic}"); i >= 0 {
		return path[i]
	}
	return ""
}
