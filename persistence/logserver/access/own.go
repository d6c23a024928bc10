package access

import (
	"strings"

	"github.com/twmb/franz-go/pkg/kmsg"
)

// maxTopic is the length of the longest name of a topic.
const maxTopic = 249

// Neighbours are those who share a log, and so may have a name that begins with
// another's.
type Neighbours struct {
	// Users are all names of users.
	Users []string
	// HubTopic, when set, is what the name of a topic ends with that only a hub
	// has: ".device-log". What stands before it is the hub's name.
	HubTopic string
	// Exists reports whether there is a topic. It is asked each time, since hubs
	// come and go while the log runs.
	Exists func(topic string) bool
}

// Owns reports whether the principal may do the operation to a group or
// transactional id because the name begins with the principal's own. Names that
// belong to a neighbour are excepted: those that begin with a longer name of a
// user, and those of a hub, which are its name and all that begin with it and a
// dot. To use a transactional id of a hub is to stop its node. Who may write the
// hub's topic could do so anyhow: it is the hub's own user.
func (r *Rules) Owns(p Principal, op kmsg.ACLOperation, resource kmsg.ACLResourceType, name string, n Neighbours) bool {
	x := r.of[p.Name]
	if x == nil {
		return false
	}
	deny := x.find(resource, name).and(r.of["*"].find(resource, name)).deny
	if fitting(x.own, resource, name).allow&^deny&bits(op) == 0 {
		return false
	}
	for _, user := range n.Users {
		if len(user) > len(p.Name) && strings.HasPrefix(name, user) {
			return false
		}
	}
	if n.HubTopic == "" {
		return true
	}
	for end := range min(len(name), maxTopic) + 1 {
		if end < len(name) && name[end] != '.' {
			continue
		}
		if topic := name[:end] + n.HubTopic; n.Exists(topic) && !r.Allowed(p, kmsg.ACLOperationWrite, kmsg.ACLResourceTypeTopic, topic) {
			return false
		}
	}
	return true
}
