package topicadmin

import (
	"slices"

	"github.com/gemello/gemello/internal/users"
	"github.com/gemello/gemello/persistence/logserver/access"
)

// OwnsGroup implements topicapi.Manager. If the log cannot be asked, the group's name decides.
func (m *Manager) OwnsGroup(user, group string) bool {
	if owns, known := m.Log.OwnsGroup(user, group); known {
		return owns
	}
	return reservedFor(user, group, m.Users().All())
}

// reservedFor reports whether a group is named for a user, and for no user with a longer name.
func reservedFor(user, group string, all []users.Account) bool {
	return access.NamedFor(group, user) && !slices.ContainsFunc(all, func(other users.Account) bool {
		return len(other.Name) > len(user) && access.NamedFor(group, other.Name)
	})
}
