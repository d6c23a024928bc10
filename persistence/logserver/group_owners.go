package logserver

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"sync"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/gemello/gemello/internal/share"
	"github.com/gemello/gemello/persistence/logserver/access"
	"github.com/gemello/gemello/persistence/logserver/storage"
)

const (
	// ownerMember is the member name under which a group's owner is stored. Only
	// ConsumerGroupHeartbeat lets a member choose its name, and its handler rejects this one.
	ownerMember = "\x00owner"
	// maxOwnedGroups limits the groups of one account, and with them the offsets that it stores.
	maxOwnedGroups = 1000
	// maxOwnedName limits the name of an account's group, in bytes.
	maxOwnedName = 1024
	// claimLasts is how long a claim holds before the group has members or offsets.
	claimLasts = time.Minute
)

// groupOwners records which account owns a consumer group.
//
// Kafka's answer to shared group names is a prefix for each user, but analysts name their groups
// freely and get an error that does not explain the prefix. Here an account can use any name that
// is not taken, and owns the group from then on. No other account can join the group or change its
// offsets. The rules are:
//
//   - A name that is named for a user (see Server.namedFor) is for that user alone.
//   - A group that exists without an owner belongs to a client that is not an account.
//   - Ownership ends when the group has neither members nor offsets.
//   - Ownership also ends when a client that is not an account uses the group by virtue of its
//     grants. Otherwise an account could take a name in advance, and later move the offsets of
//     the application that uses the name.
type groupOwners struct {
	changing sync.Mutex // held while an owner is decided and stored
	owners   sync.Map   // group name to groupOwner
}

type groupOwner struct {
	User    string `json:"user"`
	claimed time.Time
}

// restore takes the owners out of the stored members.
func (o *groupOwners) restore(stored map[storage.GroupMember][]byte) {
	for key, value := range stored {
		if key.Member != ownerMember {
			continue
		}
		delete(stored, key)
		var owner groupOwner
		if json.Unmarshal(value, &owner) == nil {
			o.owners.Store(key.Group, owner)
		}
	}
}

func (o *groupOwners) of(group string) (groupOwner, bool) {
	v, _ := o.owners.Load(group)
	owner, ok := v.(groupOwner)
	return owner, ok
}

// holder returns the holder that a restored group is charged to. The log does not store who created
// a group without an owner.
func (o *groupOwners) holder(group string) share.Holder {
	owner, _ := o.of(group)
	return share.User(cmp.Or(owner.User, "(unknown)"))
}

// groupInUse reports whether a group has members or offsets, or was claimed a moment ago.
func (s *server) groupInUse(group string) bool {
	if owner, ok := s.owners.of(group); ok && time.Since(owner.claimed) < claimLasts {
		return true
	}
	return s.groups.active(group) || len(s.log.CommittedOffsets(group)) > 0
}

func (s *server) MayUseGroup(user, group string) bool {
	named := s.namedFor(group)
	owner, owned := s.owners.of(group)
	switch {
	case named == NodeUser, group == "", len(group) > maxOwnedName:
		return false
	case owned && owner.User == user:
		return true
	case !owned && named == user:
		return true
	}
	return (named == "" || named == user) && !s.groupInUse(group)
}

// mayReadGroup reports whether the client may join a group and commit its offsets. It makes an
// account the owner of a group that the account uses for the first time.
func (s *server) mayReadGroup(r *request, name string) bool {
	if !s.allowed(r.conn, kmsg.ACLOperationRead, kmsg.ACLResourceTypeGroup, name) {
		return false
	}
	p := r.conn.session.principal()
	var err error
	switch owner, owned := s.owners.of(name); {
	case p.Account != "" && owner.User != p.Name:
		err = s.claimGroup(r.ctx, p.Name, name)
	case p.Account == "" && owned && !access.NamedFor(name, owner.User):
		s.owners.changing.Lock()
		err = s.storeOwners(r.ctx, nil, name)
		s.owners.changing.Unlock()
	}
	if err != nil {
		s.opts.Logger.Warn("cannot change the owner of a consumer group; the user's Kafka client may be denied access to the group", "group", name, "user", p.Name, "error", err)
	}
	return err == nil || p.Account == ""
}

// claimGroup makes an account the owner of a group, and forgets its groups that no longer exist
// if it has too many.
func (s *server) claimGroup(ctx context.Context, user, group string) error {
	s.owners.changing.Lock()
	defer s.owners.changing.Unlock()
	if !s.MayUseGroup(user, group) {
		return errors.New("another user has just taken ownership of the consumer group; use another group ID")
	}
	var owned, unused []string
	s.owners.owners.Range(func(name, owner any) bool {
		if owner.(groupOwner).User == user {
			owned = append(owned, name.(string))
		}
		return true
	})
	if len(owned) >= maxOwnedGroups {
		for _, name := range owned {
			if !s.groupInUse(name) {
				unused = append(unused, name)
			}
		}
		if len(unused) == 0 {
			return fmt.Errorf("the user has %d consumer groups, which is the maximum; delete some of them", len(owned))
		}
		if err := s.storeOwners(ctx, nil, unused...); err != nil {
			return err
		}
	}
	return s.storeOwners(ctx, &groupOwner{User: user, claimed: time.Now()}, group)
}

// storeOwners gives groups an owner, or none if owner is nil. The lock for changes must be held.
func (s *server) storeOwners(ctx context.Context, owner *groupOwner, groups ...string) error {
	var value []byte
	if owner != nil {
		value, _ = json.Marshal(owner) // a string cannot fail
	}
	changes := make(map[storage.GroupMember][]byte, len(groups))
	for _, group := range groups {
		changes[storage.GroupMember{Group: group, Member: ownerMember}] = value
	}
	if err := s.log.SetMembers(context.WithoutCancel(ctx), changes); err != nil {
		return err
	}
	for _, group := range groups {
		if owner == nil {
			s.owners.owners.Delete(group)
		} else {
			s.owners.owners.Store(group, *owner)
		}
	}
	return nil
}

// groupRefusal explains which group names a client can use. FindCoordinator is the first request
// for a group, and the only one of the classic protocol whose response has room for a message.
func (s *server) groupRefusal(c *conn, group string) *string {
	p := c.session.principal()
	_, owned := s.owners.of(group)
	isOfAnonymous := !owned && s.namedFor(group) == "" && s.groupInUse(group)

	var text string
	switch {
	case p.Name == anonymousUser:
		text = "this consumer group is reserved for the hub; choose another name"
	case p.Account != "" && isOfAnonymous:
		// It may be this very program's group, and under another name the program would repeat or skip records.
		text = fmt.Sprintf("user %s cannot use this consumer group, because it belongs to a client that has not signed in; to continue at its offsets, "+
			"create a user with the group's name, and sign in as that user; to start anew, choose a name that begins with %[1]s-", p.Name)
	default:
		text = fmt.Sprintf("user %s cannot use this consumer group, because the name is reserved for the hub or another client; choose a name that begins with %[1]s-, such as %[1]s-notebook", p.Name)
	}
	return &text
}
