package rules

import (
	"encoding/json"
	"fmt"
	"slices"
	"strings"

	"github.com/gemello/gemello/actors/settings"
	"github.com/gemello/gemello/device/alarm"
	"github.com/gemello/gemello/device/resource"
	"github.com/gemello/gemello/features/alarms/conditions"
)

// The versions of the stored form. A rule gets the oldest version that has all of its options.
const (
	version1 = 1
	version2 = 2 // adds the options of [alarm.Rule.NewOption]
	version3 = 3 // adds the options of [alarm.Rule.NewestOption]
)

// record is the value of a rule's setting.
type record struct {
	Version int `json:"version"`
	alarm.Stored
}

func encode(s *alarm.Stored) ([]byte, error) {
	r := record{Version: version1, Stored: *s}
	if s.NewestOption() != "" {
		r.Version = version3
	} else if s.NewOption() != "" {
		r.Version = version2
	}
	return json.Marshal(r)
}

func decode(name string, value []byte) (alarm.Stored, error) {
	var r record
	err := json.Unmarshal(value, &r)
	switch {
	case r.Version > version3:
		return alarm.Stored{}, fmt.Errorf("alarm rule %s was stored by a newer version of gemello (format %d); upgrade this node", name, r.Version)
	case err != nil || r.Version < version1 || r.Name != name:
		return alarm.Stored{}, fmt.Errorf("the stored form of alarm rule %s is damaged; apply the rule again", name)
	}
	return r.Stored, nil
}

// ETag identifies a version of a rule.
func ETag(s *alarm.Stored) string {
	value, _ := encode(s) // a rule that cannot be encoded is never stored
	return resource.Sum(value)
}

func collection(r *Registry) *settings.Collection[alarm.Stored] {
	return &settings.Collection[alarm.Stored]{
		Kind: resource.Alarm, Prefix: settings.AlarmRule, Object: "alarm-rules/", Action: "put", Limit: MaxRules,
		Full:     refusef("name", "the hub already has %d alarm rules, which is the limit; delete a rule first, or let one rule compare with a limit in each device's twin", MaxRules),
		NotFound: r.notFound, Decode: decode,
		Encode: func(s alarm.Stored) ([]byte, error) { return encode(&s) },
		Same:   func(old, next alarm.Stored) bool { return len(Compare(&old, &next)) == 0 },
		Describe: func(s alarm.Stored) *resource.Resource {
			rule := s.Rule
			rule.PinnedRules = int(s.SQLRules)
			described := conditions.Describe(rule)
			described.ETag = ETag(&s)
			return described
		},
	}
}

// catalog is the decoded form of all stored rules.
type catalog struct {
	rules  []alarm.Stored // ordered by name
	broken map[string]error
}

func decodeAll(values map[string][]byte, _ catalog) catalog {
	c := catalog{broken: map[string]error{}}
	for key, value := range values {
		name := strings.TrimPrefix(key, settings.AlarmRule)
		if s, err := decode(name, value); err != nil {
			c.broken[name] = err
		} else {
			c.rules = append(c.rules, s)
		}
	}
	slices.SortFunc(c.rules, func(a, b alarm.Stored) int { return strings.Compare(a.Name, b.Name) })
	return c
}
