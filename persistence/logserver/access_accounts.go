package logserver

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/gemello/gemello/persistence/logserver/access"
)

// refreshTimeout limits how long a login waits for Options.RefreshAccounts.
const refreshTimeout = 5 * time.Second

// errAccountsUnknown closes the connection without an answer. Clients retry after that, whereas
// many of them give up after an authentication error.
var errAccountsUnknown = errors.New("cannot read the hub's users")

// accounts are the users of a hub at one moment. The value is immutable.
type accounts struct {
	hub    string
	byName map[string]account
}

type account struct {
	*access.Account
	principal access.Principal
}

func (s *server) SetAccounts(hub string, all []access.Account) {
	next := &accounts{hub: hub, byName: make(map[string]account, len(all))}
	for _, a := range all {
		if a.Name == anonymousUser || s.guard.users.Has(a.Name) {
			s.opts.Logger.Warn("a user of the hub cannot sign in to Kafka, because a user of the log has the same name; rename one of them", "user", a.Name)
			continue
		}
		next.byName[a.Name] = account{&a, a.Principal()}
	}
	previous := s.guard.accounts.Swap(next)

	var revoked []*conn
	s.mu.Lock()
	select {
	case <-s.informed:
	default:
		close(s.informed)
	}
	for c := range s.conns {
		if p := c.session.principal(); p.Account != "" && next.of(p) == nil {
			revoked = append(revoked, c)
		}
	}
	s.mu.Unlock()
	for _, c := range revoked {
		c.cut()
	}
	s.owners.owners.Range(func(group, owner any) bool {
		if a, ok := previous.byName[owner.(groupOwner).User]; ok && next.of(a.principal) == nil {
			s.groups.expel(group.(string))
		}
		return true
	})
}

// of returns the account of a principal, or nil if the account is gone or has a new secret.
func (all *accounts) of(p access.Principal) *access.Account {
	if a := all.byName[p.Name]; a.principal == p {
		return a.Account
	}
	return nil
}

// findAccount returns the account that a client wants to log in to, or nil if there is none.
func (s *server) findAccount(ctx context.Context, name string) (*access.Account, error) {
	if refresh := s.opts.RefreshAccounts; refresh != nil {
		ctx, cancel := context.WithTimeout(ctx, refreshTimeout)
		defer cancel()
		if err := refresh(ctx); err != nil {
			return nil, fmt.Errorf("%w: %w", errAccountsUnknown, err)
		}
	}
	return s.guard.accounts.Load().byName[name].Account, nil
}

// admitUser admits a connection that has proved the secret of a user. It checks an account
// while it holds the server's lock, so SetAccounts cannot miss a login that is in flight.
func (s *server) admitUser(c *conn, p access.Principal) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	if p.Account != "" && s.guard.accounts.Load().of(p) == nil {
		return access.ErrCredentials
	}
	if err := s.seat(c, p); err != nil {
		return err
	}
	c.session.admit(p)
	return nil
}

// accountAllowed reports whether an account may perform an operation on a resource.
func (s *server) accountAllowed(p access.Principal, op kmsg.ACLOperation, resource kmsg.ACLResourceType, name string) bool {
	all := s.guard.accounts.Load()
	a := all.of(p)
	if a == nil {
		return false
	}
	switch resource {
	case kmsg.ACLResourceTypeTopic:
		return a.OnTopic(op, name) && !slices.ContainsFunc(s.guard.limited, func(user access.Principal) bool {
			return s.guard.writesFor(user, all.hub) && !s.guard.rules.Allowed(user, op, resource, name)
		})
	case kmsg.ACLResourceTypeCluster:
		return a.OnCluster(op)
	case kmsg.ACLResourceTypeTransactionalId:
		return a.May >= access.Write && s.namedFor(name) == a.Name
	case kmsg.ACLResourceTypeGroup:
		switch op {
		case kmsg.ACLOperationDescribe:
			return a.May >= access.Write || s.MayUseGroup(a.Name, name)
		case kmsg.ACLOperationRead, kmsg.ACLOperationDelete:
			return s.MayUseGroup(a.Name, name)
		}
	}
	return false
}

// namedFor returns the user that a consumer group or transactional ID is named for, which is the
// one with the longest name if several fit. It returns NodeUser for the names of a hub, and "" if
// the name is nobody's.
func (s *server) namedFor(name string) string {
	all := s.guard.accounts.Load()
	user := ""
	for end := range min(len(name), maxTopicName) + 1 {
		prefix := name[:end]
		if end == len(name) || name[end] == '.' {
			if _, isHub := s.log.Topic(prefix + HubTopic); isHub || prefix != "" && prefix == all.hub {
				return NodeUser
			}
		}
		// A user of the log has every name that begins with the user's own, see access.Grant.
		if _, ok := all.byName[prefix]; ok && access.NamedFor(name, prefix) || s.guard.users.Has(prefix) {
			user = prefix
		}
	}
	for other, grants := range s.opts.Grants {
		for _, g := range grants {
			if g.Prefix != "" && strings.HasPrefix(name, g.Prefix) && !s.guard.writesFor(access.Principal{Name: other}, all.hub) {
				return other
			}
		}
	}
	return user
}

// maxTopicName is the length of the longest topic name, and so of a hub's name.
const maxTopicName = 249

func (s *server) Protect(topics []string, hidden ...string) {
	set := make(map[string]bool, len(topics))
	for _, topic := range topics {
		set[topic] = false
	}
	for _, topic := range hidden {
		set[topic] = true
	}
	s.guard.protected.Store(&set)
}

// protects reports whether Protect keeps a principal from performing an operation on a topic.
func (g *guard) protects(p access.Principal, op kmsg.ACLOperation, topic string) bool {
	set := g.protected.Load()
	if set == nil {
		return false
	}
	reads := op == kmsg.ACLOperationRead || op == kmsg.ACLOperationDescribe || op == kmsg.ACLOperationDescribeConfigs
	if hidden, protected := (*set)[topic]; !protected || reads && !hidden {
		return false
	}
	return p.Account != "" || p.Name != NodeUser && !g.writesFor(p, g.accounts.Load().hub)
}

// writesFor reports whether a user of the log can write the settings of a hub, as its nodes do.
func (g *guard) writesFor(user access.Principal, hub string) bool {
	return hub != "" && g.rules.Allowed(user, kmsg.ACLOperationWrite, kmsg.ACLResourceTypeTopic, hub+hubSettings)
}

// hubSettings ends the name of the topic in which a hub stores its users.
const hubSettings = ".settings"
