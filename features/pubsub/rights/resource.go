package rights

import (
	"context"
	"fmt"
	"slices"

	"github.com/gemello/gemello/actors/settings"
	"github.com/gemello/gemello/api/rest"
	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/device/resource"
	"github.com/gemello/gemello/features/pubsub/rules"
	"github.com/gemello/gemello/internal/users"
)

// File is a rule in a folder. It has no name, because a rule's ID is a hash of its content.
type File struct {
	Device    string   `yaml:"device"`
	Devices   string   `yaml:"devices" limit:"nonempty"`
	User      string   `yaml:"user"`
	Login     string   `yaml:"login"`
	Publish   []string `yaml:"publish" split:"never"`
	Subscribe []string `yaml:"subscribe" split:"never"`
	Except    []string `yaml:"except" split:"never"`
}

// Describe returns the resource of a normalized rule.
func Describe(id string, r *rules.Rule) *resource.Resource {
	return &resource.Resource{Ref: resource.MQTTRule.Named(id), YAML: resource.FlatYAML(File{r.Device, r.Devices, r.User, r.Login, r.Publish, r.Subscribe, r.Except}, File{})}
}

func collection() *settings.Collection[*rules.Stored] {
	return &settings.Collection[*rules.Stored]{
		Kind: resource.MQTTRule, Prefix: settings.MQTTRule, Object: "mqtt/rules/", Action: "create", Limit: rules.MaxRules,
		Full: fmt.Errorf("%w: the hub already has %d MQTT rules, which is the limit; revoke one, or replace rules for single devices with one rule that has a condition", rest.ErrConflict, rules.MaxRules),
		NotFound: func(id string) error {
			return fmt.Errorf("%w: the MQTT rule %.40q does not exist; to see the rules and their IDs, run 'gemello mqtt rules'", device.ErrNoObject, id)
		},
		Decode: func(id string, value []byte) (*rules.Stored, error) {
			r := rules.Decode(id, value)
			return r, r.Err
		},
		Encode:   (*rules.Stored).Encode,
		Same:     func(old, next *rules.Stored) bool { return old.Generation == next.Generation },
		Describe: func(r *rules.Stored) *resource.Resource { return Describe(r.ID, &r.Rule) },
	}
}

// Source lists the rules. A rule that has no effect has a problem, so that an export does not revive it.
func (k *Keeper) Source() resource.Source {
	return settings.WithProblems(collection().Source(k.o.Settings, users.Administer), func(ctx context.Context, id string) string {
		all := k.rules.Get()
		if i := slices.IndexFunc(all, func(r *rules.Stored) bool { return r.ID == id }); i >= 0 {
			return k.problemOf(ctx, all[i])
		}
		return ""
	})
}
