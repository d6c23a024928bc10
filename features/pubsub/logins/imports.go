package logins

import (
	"bytes"
	"context"
	"crypto/sha256"
	"fmt"
	"maps"
	"slices"

	"github.com/gemello/gemello/actors/settings"
	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/features/pubsub/mosquitto"
	"github.com/gemello/gemello/features/pubsub/rules"
)

// Import gives each user of Mosquitto's password file a login with that user's password, and with the
// topics of an ACL. Without an ACL, a new login gets all topics. Import stores all or nothing.
func (s *Store) Import(ctx context.Context, passwordFile string, aclFile *mosquitto.File, by device.Audit) (_ []Result, warnings []string, _ error) {
	accounts, err := parseFile(passwordFile)
	if err != nil {
		return nil, nil, fmt.Errorf("%w: %w", device.ErrArgument, err)
	}
	hashes := map[string]string{}
	for _, a := range accounts {
		hashes[a.name] = a.hash
	}

	results, err := s.transact(ctx, by, func(t *transaction) (err error) {
		var acl *mosquitto.ACL
		var anonymous []string
		if aclFile != nil {
			anonymous = anonymousLogins(t.all, hashes)
			if acl, err = parseACL(*aclFile, hashes, len(anonymous) > 0); err != nil {
				return fmt.Errorf("%w: %w", device.ErrArgument, err)
			}
			warnings = acl.Warnings
		}

		for _, a := range accounts {
			err := t.edit(a.name, rules.AllTopics, func(l *Login) ([]settings.Entry, error) {
				if err := s.importHash(l, a.hash); err != nil || acl == nil {
					return nil, err
				}
				return t.importRules(ctx, l, acl, a.name)
			})
			if err != nil {
				return err
			}
		}

		for _, name := range anonymous {
			err := t.edit(name, rules.ByACL, func(l *Login) ([]settings.Entry, error) { return t.importRules(ctx, l, acl, mosquitto.Anonymous) })
			if err != nil {
				return err
			}
		}
		return t.rules.CheckLimit()
	})
	return results, warnings, err
}

// anonymousLogins returns the sorted names of the logins that admit only anonymous clients, and are not imported.
func anonymousLogins(all map[string]*Login, hashes map[string]string) []string {
	return slices.DeleteFunc(slices.Sorted(maps.Keys(all)), func(name string) bool {
		return all[name].Unreadable() || all[name].SealedHash != nil || hashes[name] != ""
	})
}

func parseACL(file mosquitto.File, hashes map[string]string, hasAnonymous bool) (*mosquitto.ACL, error) {
	acl, err := mosquitto.Parse(file)
	if err != nil {
		return nil, err
	}
	return acl, acl.CheckUsers(func(user string) bool { return hashes[user] != "" || (user == mosquitto.Anonymous && hasAnonymous) })
}

// importHash gives a login a hash, unless the login was imported with that hash.
func (s *Store) importHash(l *Login, hash string) error {
	origin := sha256.Sum256([]byte(hash))
	if bytes.Equal(l.Origin, origin[:]) {
		return nil
	}
	l.Origin = origin[:]
	return s.setHash(l, hash, true)
}

// importRules limits a login to the topics of a user of an ACL, and returns the entries of its rules.
func (t *transaction) importRules(ctx context.Context, l *Login, acl *mosquitto.ACL, user string) ([]settings.Entry, error) {
	restated, err := acl.Rules(l.Name, user)
	if err != nil {
		return nil, fmt.Errorf("%w: %w", device.ErrArgument, err)
	}
	if user == mosquitto.Anonymous && len(restated) == 0 && l.Topics != rules.ByACL {
		return nil, nil // neither file says anything about this login
	}

	var wanted []*rules.Stored
	for _, r := range restated {
		wanted = append(wanted, &rules.Stored{ID: r.ID(), Rule: r, Generation: l.Generation, Created: t.now, Imported: true})
	}
	l.Topics = rules.ByACL
	return t.rules.ReplaceImported(ctx, l.Name, wanted, t.by)
}
