package logserver

import (
	"crypto/rand"
	"fmt"
	"maps"
	"net"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/gemello/gemello/internal/loglimit"
	"github.com/gemello/gemello/persistence/logserver/access"
)

// HubTopic is what the name of a topic ends with that only a hub has. A user's name
// gives no right to names of a hub, whoever runs the log.
const HubTopic = ".device-log"

// guard knows who may connect and what they may do.
type guard struct {
	users *access.Users
	names []string // of users
	rules *access.Rules
	// limited are the users who have grants, and so cannot do everything.
	limited []access.Principal

	accounts  atomic.Pointer[accounts]        // never nil
	protected atomic.Pointer[map[string]bool] // see Server.Protect; true: the topic is hidden as well

	refusals loglimit.Limiter // of the warnings about clients that do not sign in

	mu       sync.Mutex // guards throttle; not held while an answer waits
	throttle access.Throttle
}

// newGuard makes verifiers of all passwords, that of the node included.
func newGuard(o Options, nodePassword string) (*guard, error) {
	g := &guard{rules: access.Open()}
	g.accounts.Store(&accounts{})
	logins := []access.Login{{Name: NodeUser, Password: nodePassword, Super: true}}
	var rules []access.Rule
	for _, u := range o.Users {
		grants := o.Grants[u.Name]
		logins = append(logins, access.Login{Name: u.Name, Password: u.Password, Super: len(grants) == 0})
		if len(grants) > 0 {
			g.limited = append(g.limited, access.Principal{Name: u.Name})
		}
		for _, grant := range grants {
			rules = append(rules, grant.Rules(u.Name)...)
		}
	}
	for _, name := range slices.Sorted(maps.Keys(o.Grants)) {
		if !slices.ContainsFunc(o.Users, func(u User) bool { return u.Name == name }) {
			return nil, fmt.Errorf("cannot grant permissions on the log to the unknown user %q; correct the user name", name)
		}
	}
	if len(o.Users) == 0 && !o.Reserved.Empty() {
		rules = append(rules, o.Reserved.Rules(anonymousUser)...)
	}
	if len(o.Users) > 0 && !o.Reserved.Empty() {
		// Grants may be wider than what is reserved, which is the node's.
		for _, r := range o.Reserved.Rules("*") {
			if r.Deny {
				rules = append(rules, r)
			}
		}
	}
	var err error
	if g.users, err = access.NewUsers(logins, 0, rand.Reader); err != nil {
		return nil, fmt.Errorf("cannot set up the log's users: %w", err)
	}
	g.names = g.users.Names()
	// Without rules all who are let in may do everything.
	if len(rules) > 0 {
		if g.rules, err = access.NewRules(rules); err != nil {
			return nil, fmt.Errorf("cannot set up the log's access rules: %w", err)
		}
	}
	return g, nil
}

// session is what a connection has shown of its user. The zero value is a
// connection that has not authenticated. It belongs to the goroutine that
// reads the connection, but for who: parked requests and SetAccounts read that as well.
type session struct {
	who      *atomic.Pointer[access.Principal]
	admitted bool // requests other than those of open handlers are served
	login    login

	mustSignIn error // why the client was not admitted anonymously, or nil
}

func (s *session) principal() access.Principal {
	if s.who == nil {
		return access.Principal{}
	}
	return *s.who.Load()
}

// admit lets the connection in as p; the zero principal shuts it out.
func (s *session) admit(p access.Principal) {
	s.who.Store(&p)
	s.admitted = p != access.Principal{}
}

// newSession begins the session of a connection.
func (s *server) newSession(c *conn) session {
	begun := session{who: new(atomic.Pointer[access.Principal]), mustSignIn: s.checkAnonymous(c)}
	begun.admit(access.Principal{})
	if begun.mustSignIn == nil {
		begun.admit(access.Principal{Name: anonymousUser})
	}
	return begun
}

// admits reports whether requests other than those of open handlers are
// served.
func (g *guard) admits(c *conn) bool { return c.session.admitted }

// wrong counts a wrong guess from the connection's host and returns how long
// the answer has to wait.
func (g *guard) wrong(c *conn, now time.Time) time.Duration {
	host := ""
	if tcp, ok := c.nc.RemoteAddr().(*net.TCPAddr); ok {
		host = tcp.IP.String()
	}
	g.mu.Lock()
	defer g.mu.Unlock()
	return g.throttle.Wrong(host, now)
}

// allowed reports whether the connection's user may do op to the resource.
func (s *server) allowed(c *conn, op kmsg.ACLOperation, resource kmsg.ACLResourceType, name string) bool {
	p := c.session.principal()
	switch {
	case resource == kmsg.ACLResourceTypeTopic && s.guard.protects(p, op, name):
		return false
	case p.Account != "":
		return s.accountAllowed(p, op, resource, name)
	case s.guard.rules.Allowed(p, op, resource, name):
		return true
	}
	if _, owned := s.owners.of(name); owned && resource == kmsg.ACLResourceTypeGroup && s.groupInUse(name) {
		return false // A user's name gives no right to the group of an account.
	}
	return s.guard.rules.Owns(p, op, resource, name, access.Neighbours{
		Users: s.guard.names, HubTopic: HubTopic,
		Exists: func(topic string) bool { _, ok := s.log.Topic(topic); return ok },
	})
}

// allowedSome reports whether there is a resource of the type that the
// connection's user may do op to: without a name, an idempotent producer has to
// have the right to write some topic (KIP-679).
func (s *server) allowedSome(c *conn, op kmsg.ACLOperation, resource kmsg.ACLResourceType) bool {
	p := c.session.principal()
	return p.Account == "" && s.guard.rules.AllowedSome(p, op, resource)
}

// operations are those that make sense on a resource, as Apache Kafka lists
// them.
func operations(resource kmsg.ACLResourceType) []kmsg.ACLOperation {
	switch resource {
	case kmsg.ACLResourceTypeTopic:
		return []kmsg.ACLOperation{
			kmsg.ACLOperationRead, kmsg.ACLOperationWrite, kmsg.ACLOperationCreate, kmsg.ACLOperationDelete,
			kmsg.ACLOperationAlter, kmsg.ACLOperationDescribe, kmsg.ACLOperationDescribeConfigs, kmsg.ACLOperationAlterConfigs,
		}
	case kmsg.ACLResourceTypeGroup:
		return []kmsg.ACLOperation{
			kmsg.ACLOperationRead, kmsg.ACLOperationDelete, kmsg.ACLOperationDescribe,
			kmsg.ACLOperationDescribeConfigs, kmsg.ACLOperationAlterConfigs,
		}
	case kmsg.ACLResourceTypeCluster:
		return []kmsg.ACLOperation{
			kmsg.ACLOperationCreate, kmsg.ACLOperationAlter, kmsg.ACLOperationDescribe, kmsg.ACLOperationClusterAction,
			kmsg.ACLOperationDescribeConfigs, kmsg.ACLOperationAlterConfigs, kmsg.ACLOperationIdempotentWrite,
		}
	case kmsg.ACLResourceTypeTransactionalId:
		return []kmsg.ACLOperation{kmsg.ACLOperationWrite, kmsg.ACLOperationDescribe}
	}
	return nil
}

// authorized returns the operations that the connection's user may do to the
// resource, as bits by the number of the operation (KIP-430).
func (s *server) authorized(c *conn, resource kmsg.ACLResourceType, name string) int32 {
	var set int32
	for _, op := range operations(resource) {
		if s.allowed(c, op, resource, name) {
			set |= 1 << op
		}
	}
	return set
}
