package access

import (
	"cmp"
	"context"
	"fmt"
	"net/http"
	"regexp"
	"slices"
	"strings"
	"time"

	"github.com/gemello/gemello/api/rest"
	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/internal/users"
)

// Session is a console session or a login of the command line, as admins see it.
type Session struct {
	User string     `json:"user"`
	Role users.Role `json:"role"`
	Kind string     `json:"kind"` // "console" or "login"
	// Address and Began are missing if a node of an earlier release has stored the session.
	Address string    `json:"address,omitempty"`
	Began   time.Time `json:"began,omitzero"`
	Used    time.Time `json:"used"`
	Expires time.Time `json:"expires"`
}

// SignedOut is the result of signing a user out.
type SignedOut struct {
	User  string `json:"user"`
	Ended int    `json:"ended"` // sessions and logins
	// Next says how to keep the user from signing in again.
	Next string `json:"next"`
}

// fullPersonName matches the results of PersonName.
var fullPersonName = regexp.MustCompile(`^sso:[\w.@+-]{1,64}:[0-9a-f]{16}$`)

func (s signIn) kind() string {
	if s.Login {
		return "login"
	}
	return "console"
}

// sessions returns the sessions that this node would accept, by user and then by age.
func (g *Gate) sessions() []Session {
	list := []Session{}
	for _, s := range g.signIns.live() {
		if u, ok := g.userOf(s.User, s.Credential); ok && !s.Code {
			list = append(list, Session{User: s.User, Role: u.Role, Kind: s.kind(), Address: s.Address, Began: s.Began, Used: s.Used, Expires: s.Expires})
		}
	}
	slices.SortFunc(list, func(a, b Session) int {
		return cmp.Or(strings.Compare(a.User, b.User), a.Began.Compare(b.Began), strings.Compare(a.Kind, b.Kind))
	})
	return list
}

func (g *Gate) listSessions(ctx context.Context, c *rest.Call) error {
	g.catchUp(ctx)
	return c.Reply(http.StatusOK, rest.Marshal(struct {
		Sessions []Session `json:"sessions"`
	}{g.sessions()}))
}

// endSessions signs a user out everywhere. It succeeds only after the Store has the change.
func (g *Gate) endSessions(ctx context.Context, c *rest.Call) error {
	ctx, cancel := g.irrevocable(ctx)
	defer cancel()
	g.catchUp(ctx)
	name, err := g.resolveName(c.Path[3])
	if err != nil {
		return err
	}
	out := SignedOut{User: name, Next: "the user's secret still works; to replace the secret, run gemello user rotate"}
	if isPerson(name) {
		out.Next = "the person can sign in again until you remove the person's role at the identity provider"
	} else if name == users.TokenName {
		out.Next = "the admin token still works"
	}
	for _, s := range g.sessions() {
		if ownerOf(s.User) == ownerOf(name) {
			out.Ended++
		}
	}
	change := device.SettingChange{Setting: "users", Action: "sign-out", Object: "users/" + name, Audit: c.Audit}
	if err := g.signIns.signOut(ctx, ownerOf(name), change); err != nil {
		return fmt.Errorf("cannot sign %s out on all nodes: %w", name, err)
	}
	g.review()
	g.ended.Add(float64(out.Ended))
	return c.Reply(http.StatusOK, rest.Marshal(out))
}

// resolveName returns the full name of the user whom an admin means. The label of a person is enough if
// only one person with that label is signed in.
func (g *Gate) resolveName(typed string) (string, error) {
	if g.knownName(typed) != "" || fullPersonName.MatchString(typed) {
		return typed, nil
	}
	var names []string
	for _, s := range g.signIns.live() {
		if isPerson(s.User) && strings.EqualFold(labelOf(s.User), strings.TrimPrefix(typed, personPrefix)) {
			names = append(names, s.User)
		}
	}
	slices.Sort(names)
	switch names = slices.Compact(names); len(names) {
	case 0:
		return "", fmt.Errorf("%w: %.100q is neither a user nor a person who is signed in; run gemello user sessions to see the names", device.ErrNoObject, typed)
	case 1:
		return names[0], nil
	}
	return "", fmt.Errorf("%d people have the name %q; give a full name from gemello user sessions, such as %s%.0w", len(names), typed, names[0], rest.ErrConflict)
}
