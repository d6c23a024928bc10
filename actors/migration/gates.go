package migration

import (
	"context"

	"github.com/gemello/gemello/actors/settings"
)

// openGates is the first step. It stores what earlier releases have set up whenever an upgrade was complete.
func openGates(context.Context, *Hub) (change, error) {
	return func(values map[string][]byte) ([]settings.Entry, error) {
		rules, err := parseHubRules(values[rulesSetting])
		if err != nil {
			return nil, err
		}

		entries := append(settings.AllGateEntries(), rulesFence(rules.implied()))
		if values[settings.IDScope] == nil {
			entries = append(entries, settings.NewIDScopeEntry())
		}
		return entries, nil
	}, nil
}
