package settings

import (
	"context"
	"encoding/json"
	"fmt"
	"strings"
	"time"
)

// Rules names the version of the rules that all cores of pipelines are to follow. The version
// only ever rises. A hub without this setting follows version 1.
const Rules = "rules"

type rulesSetting struct {
	Version uint32 `json:"version"`
}

// RulesEntry returns the setting for a version of the rules.
func RulesEntry(version uint32) Entry {
	return Entry{Key: Rules, Value: fmt.Appendf(nil, `{"version":%d}`, version)}
}

// Rules returns the version of the rules that the hub follows.
func (s *Settings) Rules() (uint32, error) { return parseRules(s.Get(Rules)) }

func parseRules(v []byte) (uint32, error) {
	if v == nil {
		return 1, nil
	}
	var r rulesSetting
	if err := json.Unmarshal(v, &r); err != nil || r.Version == 0 {
		return 0, fmt.Errorf("the stored setting %s has the value %.40q, which is not a version number", Rules, v)
	}
	return r.Version, nil
}

// AdvertisedProcesses returns the names of the processes whose addresses are still valid.
func (s *Settings) AdvertisedProcesses(now time.Time) (processes []string) {
	for key, m := range membersOf(s.all()) {
		if m.stands(now) {
			processes = append(processes, strings.TrimPrefix(key, Member))
		}
	}
	return processes
}

// RaiseRules sets the version of the rules, unless the hub follows that version or a newer one.
func (s *Settings) RaiseRules(ctx context.Context, version uint32) error {
	return s.Transact(ctx, func(values map[string][]byte) ([]Entry, error) {
		if now, err := parseRules(values[Rules]); err != nil || now >= version {
			return nil, err
		}
		return []Entry{RulesEntry(version)}, nil
	})
}
