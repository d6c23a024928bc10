package store

import (
	"bytes"
	"context"
	"errors"
	"fmt"

	"github.com/gemello/gemello/actors/settings"
	"github.com/gemello/gemello/api/rest"
	"github.com/gemello/gemello/device/resource"
	"github.com/gemello/gemello/internal/users"
)

// Check returns why a rule is invalid, or nil.
func (r *Rule) Check() error {
	_, err := r.compile()
	return err
}

// Describe returns the resource of a rule, which does not include the rule's assignments.
func (r *Rule) Describe() *resource.Resource {
	given := *r
	given.NameFrom = r.NameFrom.Given()

	options := resource.OptionsOf(given, Rule{})
	for i := 0; i < len(options.Content); i += 2 {
		if options.Content[i].Value == "name_from" && len(r.NameFrom) == 1 { // a single part is a text, as in JSON
			options.Content[i+1] = options.Content[i+1].Content[0]
		}
	}
	return &resource.Resource{Ref: resource.SensorRule.Named(r.Name), YAML: resource.Encode(options)}
}

func collection() *settings.Collection[*rule] {
	return &settings.Collection[*rule]{
		Kind: resource.SensorRule, Prefix: rulePrefix, Object: "mqtt/sensors/", Limit: MaxRules, NotFound: NotFound,
		Full: fmt.Errorf("%w: the hub already has %d sensor rules, which is the limit; delete one first", rest.ErrConflict, MaxRules),
		Decode: func(name string, value []byte) (*rule, error) {
			if r := decodeRule(name, value); r.pattern != nil {
				return r, nil
			}
			return nil, errors.New("the stored rule is damaged or from a newer version of gemello")
		},
		Encode:   func(r *rule) ([]byte, error) { return rest.Marshal(r), nil },
		Same:     func(old, next *rule) bool { return bytes.Equal(old.stored, rest.Marshal(next)) },
		Describe: (*rule).Describe,
	}
}

// Source lists the rules.
func (s *Store) Source() resource.Source {
	return settings.WithProblems(collection().Source(s.node.SharedSettings(), users.Administer), func(ctx context.Context, name string) string {
		if r := s.latest().rules[name]; r != nil && s.lostGateway(ctx, r) {
			return "the gateway " + r.Via + " was deleted"
		}
		return ""
	})
}
