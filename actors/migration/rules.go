package migration

import (
	"cmp"
	"encoding/json"
	"fmt"

	"github.com/gemello/gemello/actors/settings"
)

// rules is a version of the SQL rules. The releases up to 0.7 gave each pipeline such a version, and kept its meaning.
type rules int

// newestRules are those of 0.7.
const newestRules rules = 7

// rulesSetting has a [hubRules]. A hub without this setting has version 1.
const rulesSetting = "rules"

type hubRules struct {
	// Version is the newest version that all nodes knew. A release refuses to start with a version that it does not know.
	Version rules `json:"version"`
	// Kept is 0, or else it replaces Version for the definitions that name no version.
	Kept rules `json:"kept"`
}

// implied returns the version of a stored definition that names none.
func (r hubRules) implied() rules { return cmp.Or(r.Kept, r.Version) }

func parseHubRules(value []byte) (r hubRules, _ error) {
	if value == nil {
		return hubRules{Version: 1}, nil
	}
	if json.Unmarshal(value, &r) != nil || r.Version <= 0 {
		return r, fmt.Errorf("the stored setting %s has the value %.40q, which is not a version number; the setting is damaged", rulesSetting, value)
	}
	return r, nil
}

// rulesFence returns the setting with which earlier releases refuse to start, and stop the cores that they still run.
func rulesFence(implied rules) settings.Entry {
	return settings.Entry{Key: rulesSetting, Value: fmt.Appendf(nil, `{"version":%d,"kept":%d}`, newestRules+1, implied)}
}

// rulesOfRuns returns the version of each previous run of a course, and then that of the stored definition. The values
// must have been parsed before. A stored course may be nil.
func rulesOfRuns(definition, course []byte, hub hubRules) (versions []rules) {
	type versioned struct {
		Rules rules `json:"rules"`
	}
	var current versioned
	var runs struct {
		Previous []struct {
			Definition versioned `json:"definition"`
		} `json:"previous"`
	}
	_, _ = json.Unmarshal(definition, &current), json.Unmarshal(course, &runs) // a missing value names no version

	for _, run := range runs.Previous {
		versions = append(versions, cmp.Or(run.Definition.Rules, hub.implied()))
	}
	return append(versions, cmp.Or(current.Rules, hub.implied()))
}
