package access

import (
	"fmt"
	"strings"

	"github.com/twmb/franz-go/pkg/kmsg"
)

// Grant is what a user of a shared log is given, in one word and a prefix of
// topics: "read:orders." or "admin:*".
type Grant struct {
	May    Right
	Prefix string // of topics; empty is all
}

// Right is what a grant allows; each includes those before it.
type Right int

// The rights: to consume, to produce as well, and to create, delete and
// configure topics as well.
const (
	Read Right = iota + 1
	Write
	Admin
)

var rightNames = []string{Read: "read", Write: "write", Admin: "admin"}

// ParseGrant reads RIGHT:PREFIX, where PREFIX "*" is all topics.
func ParseGrant(s string) (Grant, error) {
	word, prefix, ok := strings.Cut(s, ":")
	for right := Read; ok && prefix != "" && right <= Admin; right++ {
		if word == rightNames[right] {
			prefix = strings.TrimSuffix(prefix, "*")
			if strings.HasSuffix(prefix, "*") {
				break // no topic has such a name
			}
			return Grant{May: right, Prefix: prefix}, nil
		}
	}
	return Grant{}, fmt.Errorf("invalid grant %q; use read:PREFIX, write:PREFIX or admin:PREFIX, with * for all topics", s)
}

// String is what ParseGrant reads.
func (g Grant) String() string {
	if g.May < Read || g.May > Admin {
		return "none"
	}
	if g.Prefix == "" {
		return rightNames[g.May] + ":*"
	}
	return rightNames[g.May] + ":" + g.Prefix
}

// Rules are the ACLs a user needs for it: those of the topics; its consumer
// groups, and for writing its transactional ids, under any name that begins
// with the prefix or the user's own name, the latter as far as Rules.Owns lets
// them.
func (g Grant) Rules(user string) []Rule {
	var rules []Rule
	add := func(resource kmsg.ACLResourceType, own bool, prefix string, ops ...kmsg.ACLOperation) {
		r := Rule{Principal: user, Resource: resource, Prefix: prefix != "", Name: prefix, Own: own}
		if prefix == "" {
			r.Name = "*"
		}
		for _, op := range ops {
			r.Operation = op
			rules = append(rules, r)
		}
	}
	both := func(resource kmsg.ACLResourceType, op kmsg.ACLOperation) {
		add(resource, false, g.Prefix, op)
		if g.Prefix != "" {
			add(resource, true, user, op)
		}
	}
	add(kmsg.ACLResourceTypeTopic, false, g.Prefix, kmsg.ACLOperationRead, kmsg.ACLOperationDescribeConfigs)
	both(kmsg.ACLResourceTypeGroup, kmsg.ACLOperationRead)
	if g.May >= Write {
		add(kmsg.ACLResourceTypeTopic, false, g.Prefix, kmsg.ACLOperationWrite)
		both(kmsg.ACLResourceTypeTransactionalId, kmsg.ACLOperationWrite)
	}
	if g.May >= Admin {
		add(kmsg.ACLResourceTypeTopic, false, g.Prefix, kmsg.ACLOperationCreate, kmsg.ACLOperationDelete,
			kmsg.ACLOperationAlter, kmsg.ACLOperationAlterConfigs)
		both(kmsg.ACLResourceTypeGroup, kmsg.ACLOperationDelete)
	}
	rules = append(rules, Rule{Principal: user, Resource: kmsg.ACLResourceTypeCluster, Name: ClusterName, Operation: kmsg.ACLOperationDescribe})
	return rules
}
