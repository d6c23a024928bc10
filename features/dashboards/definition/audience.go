package definition

import (
	"slices"
	"strings"

	"github.com/gemello/gemello/device/group"
	"github.com/gemello/gemello/internal/users"
)

// The entries of an audience that are not conditions. Each must be the only entry.
const (
	Everyone  = "everyone"
	Unlimited = "unlimited"
)

const maxAudience = 50

// Audience says which limited users a dashboard is meant for: [Everyone], none ([Unlimited]), or those whose
// group of devices has one of the listed conditions. A dashboard without an audience is meant for none of them.
//
// An audience names groups and not users, because people who sign in through an identity provider have no
// account, and because a new user can get the name of a deleted user.
type Audience []string

func (a Audience) normalize() *Error {
	const choices = "use " + Everyone + ", " + Unlimited + ", or the conditions of device groups, such as tags.site = 'milan'"
	switch {
	case a != nil && len(a) == 0:
		return invalid("audience", "the list is empty; %s", choices)
	case len(a) > maxAudience:
		return invalid("audience", "the list has %d groups, and the limit is %d", len(a), maxAudience)
	}
	for i := range a {
		a[i] = strings.TrimSpace(a[i])
		isWord := a[i] == Everyone || a[i] == Unlimited
		if isWord && len(a) > 1 {
			return invalid("audience", "%s must be the only entry; users without limits see every dashboard anyway", a[i])
		}
		if _, err := group.Parse(a[i]); err != nil && !isWord {
			return invalid("audience", "%.60q is not an audience; %s (%v)", a[i], choices, err)
		}
	}
	return nil
}

// Groups returns the conditions that the audience lists.
func (a Audience) Groups() []string {
	if slices.Contains(a, Everyone) || slices.Contains(a, Unlimited) {
		return nil
	}
	return a
}

// Includes reports whether the dashboard is meant for a user. A viewer who is limited to some topics, but has
// no group, belongs only to [Everyone].
func (a Audience) Includes(u users.User) bool {
	if u.May(users.ReadHub) || slices.Contains(a, Everyone) {
		return true
	}
	return slices.ContainsFunc(a.Groups(), func(condition string) bool { return SameGroup(condition, u.Devices) })
}

// SameGroup reports whether two valid conditions differ at most in their spelling, such as in spaces.
func SameGroup(a, b string) bool {
	x, errX := group.Parse(a)
	y, errY := group.Parse(b)
	return errX == nil && errY == nil && x.Condition().String() == y.Condition().String()
}
