package rights

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/gemello/gemello/actors/settings"
	"github.com/gemello/gemello/api/rest"
	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/features/pubsub/rules"
)

// LoginRules lets a transaction that changes shared logins read and replace their rules.
type LoginRules struct {
	values  map[string][]byte
	byLogin map[string][]*rules.Stored
	count   int // of all rules, after the changes so far
	wanted  int // the rules of the imported logins so far
}

// NewLoginRules reads the rules among the values of a transaction.
func NewLoginRules(values map[string][]byte) *LoginRules {
	all := &LoginRules{values: values, byLogin: map[string][]*rules.Stored{}}
	for key, value := range values {
		if id, ok := strings.CutPrefix(key, settings.MQTTRule); ok {
			r := rules.Decode(id, value)
			all.byLogin[r.Login] = append(all.byLogin[r.Login], r)
			all.count++
		}
	}
	return all
}

// Has reports whether a generation of a login had a rule before the transaction.
func (all *LoginRules) Has(name, generation string) bool {
	return slices.ContainsFunc(all.byLogin[name], func(r *rules.Stored) bool { return r.Generation == generation })
}

// ReplaceImported returns the entries that replace the rules of a login's earlier import. The rules that
// an admin has added stay. Call [LoginRules.CheckLimit] after the last login.
func (all *LoginRules) ReplaceImported(ctx context.Context, name string, wanted []*rules.Stored, by device.Audit) (entries []settings.Entry, _ error) {
	// Each pattern of an ACL applies to every user, so a small file can make more rules than fit in memory.
	all.wanted += len(wanted)
	if all.wanted > rules.MaxRules {
		return nil, fmt.Errorf("%w: the ACL needs more than the %d MQTT rules that a hub can have; import fewer users, or cover several topics with a wildcard",
			rest.ErrConflict, rules.MaxRules)
	}

	for _, old := range all.byLogin[name] {
		isWanted := slices.ContainsFunc(wanted, func(r *rules.Stored) bool { return r.ID == old.ID })
		if isWanted || !old.Imported {
			continue
		}
		_, removal, err := collection().Delete(ctx, all.values, old.ID, by)
		if err != nil {
			return nil, err
		}
		entries = append(entries, spelledOut(removal, old)...)
		all.count--
	}

	unlimited := collection()
	unlimited.Limit = 0 // it would count the rules before the transaction
	for _, r := range wanted {
		if value := all.values[settings.MQTTRule+r.ID]; value == nil {
			all.count++
		} else if !rules.Decode(r.ID, value).Equal(&r.Rule) {
			return nil, errSameID(r.ID)
		}
		_, addition, err := unlimited.Put(ctx, all.values, r.ID, r, by)
		if err != nil {
			return nil, err
		}
		entries = append(entries, spelledOut(addition, r)...)
	}
	return entries, nil
}

// CheckLimit returns an error if the hub would have too many rules.
func (all *LoginRules) CheckLimit() error {
	if all.count > rules.MaxRules {
		return fmt.Errorf("%w: the hub would have %d MQTT rules, and %d is the limit; import fewer users, or revoke some rules", rest.ErrConflict, all.count, rules.MaxRules)
	}
	return nil
}
