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

// The versions of the stored form. A rule gets the oldest version that has all of its options, because the
// version is part of its ETag.
const (
	version1 = 1
	version2 = 2 // adds remember, clear-for, clear-after, remind and escalate
	version3 = 3 // adds no-data, and remember forever
)

// sqlRules is [alarm.Stored.SQLRules] of a new or changed rule.
const sqlRules = 7

// record is the value of a rule's setting.
type record struct {
	Version int `json:"version"`
	alarm.Stored
}

func encode(s *alarm.Stored) ([]byte, error) {
	return json.Marshal(record{Version: versionOf(&s.Rule), Stored: *s})
}

func versionOf(r *alarm.Rule) int {
	switch {
	case r.NoData != "", r.Remember == alarm.Forever:
		return version3
	case r.Remember != "", r.ClearFor != "", r.ClearAfter != "", r.Remind != "", r.Escalate != "":
		return version2
	}
	return version1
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
			described := conditions.Describe(s.Rule)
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
