package rights

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/gemello/gemello/actors/settings"
	"github.com/gemello/gemello/api/rest"
	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/features/pubsub/rules"
	"github.com/gemello/gemello/ingest"
)

// decodeRules returns the rules, ordered by subject.
func decodeRules(values map[string][]byte, _ []*rules.Stored) (all []*rules.Stored) {
	for key, value := range values {
		if id, ok := strings.CutPrefix(key, settings.MQTTRule); ok {
			all = append(all, rules.Decode(id, value))
		}
	}
	slices.SortFunc(all, func(a, b *rules.Stored) int {
		return cmp.Or(strings.Compare(a.User, b.User), strings.Compare(a.Devices, b.Devices), strings.Compare(a.Device, b.Device),
			a.Created.Compare(b.Created), strings.Compare(a.ID, b.ID))
	})
	return all
}

// Allow stores a rule, and reports whether that changed anything. An equal rule for a deleted device or
// user passes to the present one of that name.
func (k *Keeper) Allow(ctx context.Context, r rules.Rule, by device.Audit) (stored *rules.Stored, added bool, err error) {
	if err := r.Normalize(); err != nil {
		return nil, false, fmt.Errorf("%w: %w", device.ErrArgument, err)
	}
	wanted := &rules.Stored{ID: r.ID(), Rule: r, Created: k.o.Now().UTC().Truncate(time.Second)}
	if r.Devices == "" {
		client, err := k.findSubject(ctx, r.Subject)
		if err != nil {
			return nil, false, err
		}
		wanted.Generation = client.Generation
	}
	value, err := wanted.Encode()
	if err != nil {
		return nil, false, fmt.Errorf("cannot encode the rule: %w", err)
	}
	err = k.o.Settings.Transact(ctx, func(values map[string][]byte) ([]settings.Entry, error) {
		stored, added = wanted, true
		if value := values[settings.MQTTRule+wanted.ID]; value == nil {
			if err := checkRoom(decodeRules(values, nil), &r); err != nil {
				return nil, err
			}
		} else if old := rules.Decode(wanted.ID, value); !old.Equal(&r) {
			return nil, fmt.Errorf("%w: another rule has the ID %s; revoke that rule, or divide the filters between two rules", rest.ErrConflict, wanted.ID)
		} else if old.Generation == wanted.Generation {
			stored, added = old, false
			return nil, nil
		}
		return change("create", wanted, value, by), nil
	})
	if err != nil {
		return nil, false, err
	}
	k.refresh()
	return stored, added, nil
}

// findSubject is find for a request of the admin API.
func (k *Keeper) findSubject(ctx context.Context, s rules.Subject) (rules.Client, error) {
	who := principalOf(s)
	client, err := k.find(ctx, who)
	if errors.Is(err, ingest.ErrUnauthorized) {
		return client, fmt.Errorf("%w: %s; create it first with 'gemello %s create'", device.ErrNoObject, err.Error(), who.Kind)
	}
	return client, err
}

func checkRoom(all []*rules.Stored, r *rules.Rule) error {
	if len(all) >= rules.MaxRules {
		return fmt.Errorf("%w: the hub already has %d MQTT rules, which is the limit; revoke one, or replace rules for single devices with one rule that has a condition", rest.ErrConflict, rules.MaxRules)
	}
	conditions := map[string]bool{}
	for _, old := range all {
		if old.Devices != "" {
			conditions[old.Devices] = true
		}
	}
	if r.Devices != "" && !conditions[r.Devices] && len(conditions) >= rules.MaxConditions {
		return fmt.Errorf("%w: the hub's MQTT rules already have %d different conditions, which is the limit; revoke a rule, or use the condition of an existing rule", rest.ErrConflict, rules.MaxConditions)
	}
	return nil
}

// Revoke deletes a rule.
func (k *Keeper) Revoke(ctx context.Context, id string, by device.Audit) error {
	err := k.o.Settings.Transact(ctx, func(values map[string][]byte) ([]settings.Entry, error) {
		value := values[settings.MQTTRule+id]
		if value == nil {
			return nil, fmt.Errorf("%w: the MQTT rule %.40q does not exist; to see the rules and their IDs, run 'gemello mqtt rules'", device.ErrNoObject, id)
		}
		return change("delete", rules.Decode(id, value), nil, by), nil
	})
	if err == nil {
		k.refresh()
	}
	return err
}

// change names the whole rule in the audit trail, because the ID says nothing once the rule is gone.
func change(action string, r *rules.Stored, value []byte, by device.Audit) []settings.Entry {
	key, object := settings.MQTTRule+r.ID, "mqtt/rules/"+r.ID
	if r.Err == nil {
		object += " " + r.Subject.String()
	}
	for _, a := range []rules.Action{rules.Publish, rules.Subscribe} {
		if filters := r.Filters(a); len(filters) > 0 {
			object += " " + a.String() + "=" + strings.Join(filters, ",")
		}
	}
	return []settings.Entry{{Key: key, Value: value, Audit: &device.SettingChange{Setting: key, Action: action, Object: object, Audit: by}}}
}
