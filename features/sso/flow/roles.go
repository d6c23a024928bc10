package flow

import (
	"crypto/sha256"
	"encoding/hex"
	"fmt"
	"slices"

	"github.com/gemello/gemello/hub/config"
	"github.com/gemello/gemello/internal/users"
)

// roles are the entries of oidc.roles.
//
// A session remembers the ID of the entry that admitted its person. The ID is a hash of everything that
// decided the match: the provider, the claim, and the values of this entry and of all earlier entries. If
// any of those changes, the person might match another entry or none, so the session ends. If only the
// rights of the entry change, the session continues with the new rights.
type roles struct {
	entries []config.OIDCRole
	ids     []string // of the entries
}

func newRoles(c *config.OIDCConfig) roles {
	r := roles{entries: c.Roles}
	h := sha256.New()
	fmt.Fprintf(h, "%q %q %q", c.Issuer, c.ClientID, c.Claim)
	for _, entry := range c.Roles {
		fmt.Fprintf(h, " %q", entry.Values)
		r.ids = append(r.ids, hex.EncodeToString(h.Sum(nil)[:8]))
	}
	return r
}

// match returns the ID of the first entry that has one of the values.
func (r roles) match(values []string) (id string, ok bool) {
	for i, entry := range r.entries {
		if slices.ContainsFunc(entry.Values, func(v string) bool { return slices.Contains(values, v) }) {
			return r.ids[i], true
		}
	}
	return "", false
}

// rights returns the rights of the entry with an ID.
func (r roles) rights(id string) (users.User, bool) {
	i := slices.Index(r.ids, id)
	if i < 0 {
		return users.User{}, false
	}
	return r.entries[i].Rights(), true
}
