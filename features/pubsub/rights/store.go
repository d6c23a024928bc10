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
	"github.com/gemello/gemello/device/resource"
	"github.com/gemello/gemello/features/pubsub/rules"
	"github.com/gemello/gemello/ingest"
	"github.com/gemello/gemello/internal/shellword"
)

// decodeRules returns the rules, ordered by subject.
func decodeRules(values map[string][]byte, _ []*rules.Stored) (all []*rules.Stored) {
	for key, value := range values {
		if id, ok := strings.CutPrefix(key, settings.MQTTRule); ok {
			all = append(all, rules.Decode(id, value))
		}
	}
	slices.SortFunc(all, func(a, b *rules.Stored) int {
		return cmp.Or(strings.Compare(a.Login, b.Login), strings.Compare(a.User, b.User), strings.Compare(a.Devices, b.Devices), strings.Compare(a.Device, b.Device),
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
	err = k.o.Settings.Transact(ctx, func(values map[string][]byte) ([]settings.Entry, error) {
		stored, added = wanted, true
		if value := values[settings.MQTTRule+wanted.ID]; value == nil {
			if err := cmp.Or(k.checkUpgrade(&r), checkRoom(decodeRules(values, nil), &r)); err != nil {
				return nil, err
			}
		} else if old := rules.Decode(wanted.ID, value); !old.Equal(&r) {
			return nil, errSameID(wanted.ID)
		} else if old.Generation == wanted.Generation {
			stored, added = old, false
		} else {
			cost := "the " + r.Subject.String() + " was deleted and created again, and now gets the rights of this rule"
			resource.RequestOf(ctx).Effect(resource.MQTTRule.Named(wanted.ID)).Costs = []string{cost}
		}
		_, entries, err := collection().Put(ctx, values, wanted.ID, wanted, by)
		if err != nil || !added {
			return entries, err
		}

		ending, err := k.endAllTopics(values, wanted, by)
		if len(ending) > 0 && !NewLoginRules(values).Has(r.Login, wanted.Generation) {
			e := resource.RequestOf(ctx).Effect(resource.MQTTRule.Named(wanted.ID))
			e.Warnings = []string{fmt.Sprintf(`this rule ends the setting "all topics" of the %s, which keeps only the topics of its rules`, r.Subject)}
		}
		return append(spelledOut(entries, wanted), ending...), err
	})
	if err != nil {
		return nil, false, err
	}
	k.refresh()
	return stored, added, nil
}

func errSameID(id string) error {
	return fmt.Errorf("%w: another rule has the ID %s; revoke that rule, or divide the filters between two rules", rest.ErrConflict, id)
}

// checkUpgrade refuses a rule that an earlier node of the cluster would misread.
func (k *Keeper) checkUpgrade(r *rules.Rule) error {
	if r.IsPlain() {
		return nil
	}
	return k.o.Logins.Ready()
}

// findSubject is find for a request of the admin API.
func (k *Keeper) findSubject(ctx context.Context, s rules.Subject) (rules.Client, error) {
	who := principalOf(s)
	client, err := k.find(ctx, who)
	if errors.Is(err, ingest.ErrUnauthorized) && s.Login != "" {
		return client, fmt.Errorf("%w: %s; create it first with 'gemello mqtt logins set'", device.ErrNoObject, err.Error())
	}
	if errors.Is(err, ingest.ErrUnauthorized) {
		return client, fmt.Errorf("%w: %s; create it first with '%s'", device.ErrNoObject, err.Error(), shellword.Gemello(who.Kind.String(), "create"))
	}
	return client, err
}

func checkRoom(all []*rules.Stored, r *rules.Rule) error {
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
		_, entries, err := collection().Delete(ctx, values, id, by)
		if err != nil {
			return nil, err
		}

		old := rules.Decode(id, values[settings.MQTTRule+id])
		ending, err := k.endAllTopics(values, old, by)
		return append(ending, spelledOut(entries, old)...), err
	})
	if err == nil {
		k.refresh()
	}
	return err
}

// spelledOut names the whole rule in the audit trail, because the ID says nothing once the rule is gone.
func spelledOut(entries []settings.Entry, r *rules.Stored) []settings.Entry {
	var object string
	if r.Err == nil {
		object += " " + r.Subject.String()
	}
	for _, a := range []rules.Action{rules.Publish, rules.Subscribe} {
		if filters := r.Filters(a); len(filters) > 0 {
			object += " " + a.String() + "=" + strings.Join(filters, ",")
		}
	}
	if len(r.Except) > 0 {
		object += " except=" + strings.Join(r.Except, ",")
	}
	for _, e := range entries {
		if e.Audit != nil {
			e.Audit.Object += object
		}
	}
	return entries
}
