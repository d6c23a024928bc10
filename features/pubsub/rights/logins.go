package rights

import (
	"encoding/json"
	"maps"
	"slices"
	"strings"

	"github.com/gemello/gemello/actors/settings"
	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/features/pubsub/rules"
	"github.com/gemello/gemello/ingest/mapping"
)

// Logins is the part of logins.Store that a Keeper uses.
type Logins interface {
	// Find returns a usable shared login as this node knows it, and its credential.
	Find(name string) (_ rules.Client, credential string, ok bool)
	// EndAllTopics returns the entries that end the setting "all topics" of a rule's login, if it has that.
	EndAllTopics(values map[string][]byte, r *rules.Stored, by device.Audit) ([]settings.Entry, error)
	// Ready returns an error until all nodes of the hub know the rights of shared logins.
	Ready() error
}

// decodeSensorRules returns the sensor rules of shared logins, sorted by name.
func decodeSensorRules(values map[string][]byte, _ []*rules.SensorRule) (all []*rules.SensorRule) {
	for _, key := range slices.Sorted(maps.Keys(values)) {
		var stored struct { // see docs/internals/formats/sensors.md
			mapping.Spec
			Via             string
			ViaGenerationID string
		}
		err := json.Unmarshal(values[key], &stored)
		login, isLogin := strings.CutPrefix(stored.Via, "login/")
		if err != nil || !isLogin {
			continue
		}
		pattern, err := mapping.Compile(stored.Spec)
		if err != nil {
			continue
		}

		all = append(all, &rules.SensorRule{
			Name: strings.TrimPrefix(key, settings.SensorRule), Template: stored.Template, Login: login, Generation: stored.ViaGenerationID,
			Matches: func(topic string) bool {
				_, ok := pattern.Match(topic)
				return ok
			},
		})
	}
	return all
}

// LoginTopics says where the topics of a shared login come from.
type LoginTopics struct {
	AllTopics   bool     `json:"allTopics"`
	HasRules    bool     `json:"hasRules"`
	SensorRules []string `json:"sensorRules,omitempty"` // that let the login publish
}

// IsNothing reports whether the login may use no topic at all.
func (t LoginTopics) IsNothing() bool { return !t.AllTopics && !t.HasRules && len(t.SensorRules) == 0 }

// LoginTopics describes the topics of a shared login, as this node knows them.
func (k *Keeper) LoginTopics(name string) (t LoginTopics) {
	policy := k.refresh()
	client, _, ok := k.findLogin(name)
	if !ok {
		return t
	}

	t.AllTopics, t.HasRules = policy.HasAllTopics(&client), policy.HasRules(&client)
	for _, r := range policy.SensorRules(&client) {
		t.SensorRules = append(t.SensorRules, r.Name)
	}
	return t
}

// endAllTopics returns the entries that must accompany a new or a revoked rule. Revoking needs them too,
// because an earlier release stored its rules without changing the login.
func (k *Keeper) endAllTopics(values map[string][]byte, r *rules.Stored, by device.Audit) ([]settings.Entry, error) {
	if r.Login == "" {
		return nil, nil
	}
	return k.o.Logins.EndAllTopics(values, r, by)
}
