package settings

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"strings"
	"time"

	"github.com/gemello/gemello/sql/pipeline"
	"github.com/gemello/gemello/windows"
)

// Rules names the version of the rules that all cores of pipelines are to follow. The version
// only ever rises. A hub without this setting follows version 1.
const Rules = "rules"

type rulesSetting struct {
	Version uint32 `json:"version"`
	// Kept is the version that the hub had before its first upgrade beyond windows.Rules3, or 0.
	// Definitions that name no version keep this version.
	//
	// Why not write the version into each of those definitions: that counts as applying them again,
	// which retries suspended pipelines and creates result topics that a user has deleted.
	Kept uint32 `json:"kept,omitempty"`
}

// implied returns the version of a stored definition that names none.
func (r rulesSetting) implied() windows.Rules { return windows.Rules(cmp.Or(r.Kept, r.Version)) }

// RulesEntry returns the setting for a version of the rules.
func RulesEntry(version uint32) Entry {
	return Entry{Key: Rules, Value: fmt.Appendf(nil, `{"version":%d}`, version)}
}

// Rules returns the version of the rules that the hub follows.
func (s *Settings) Rules() (uint32, error) { return RulesOf(s.Get(Rules)) }

// RulesOf returns the version in a value of the setting [Rules], which may be nil.
func RulesOf(value []byte) (uint32, error) {
	r, err := parseRules(value)
	return r.Version, err
}

func parseRules(v []byte) (rulesSetting, error) {
	if v == nil {
		return rulesSetting{Version: 1}, nil
	}
	var r rulesSetting
	if err := json.Unmarshal(v, &r); err != nil || r.Version == 0 {
		return rulesSetting{}, fmt.Errorf("the stored setting %s has the value %.40q, which is not a version number; the setting is damaged or from a newer version of gemello", Rules, v)
	}
	return r, nil
}

// ParsePipeline parses a stored definition, and gives it its version of the rules.
func (s *Settings) ParsePipeline(value []byte, d *pipeline.Definition) error {
	if err := json.Unmarshal(value, d); err != nil {
		return err
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	s.fillRules(d)
	return nil
}

// fillRules sets the version of a stored definition that names none. s.mu must be held.
func (s *Settings) fillRules(d *pipeline.Definition) {
	if d != nil && d.Rules == 0 {
		r, _ := parseRules(s.values[Rules]) // no pipeline runs while Settings.Rules returns this error
		d.Rules = r.implied()
	}
}

// PipelineEntry returns the setting that stores a definition. It leaves out a version before
// windows.Rules4, so that a definition keeps the bytes that an earlier build gave it.
func PipelineEntry(d pipeline.Definition) (Entry, error) {
	if d.Rules < windows.Rules4 {
		d.Rules = 0
	}
	v, err := json.Marshal(&d)
	return Entry{Key: Pipeline + d.Name, Value: v}, err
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
		return RaisedRules(values[Rules], version)
	})
}

// RaisedRules returns the entries that raise the setting [Rules] from a value, which may be nil, to a
// version. Stored pipelines keep their versions.
func RaisedRules(value []byte, version uint32) ([]Entry, error) {
	now, err := parseRules(value)
	if err != nil || now.Version >= version {
		return nil, err
	}
	return []Entry{{Key: Rules, Value: fmt.Appendf(nil, `{"version":%d,"kept":%d}`, version, now.implied())}}, nil
}
