package logusers

import (
	"log/slog"
	"slices"
	"strings"

	"github.com/gemello/gemello/actors/settings"
	"github.com/gemello/gemello/internal/users"
	"github.com/gemello/gemello/persistence/eventlog"
	"github.com/gemello/gemello/persistence/logserver/access"
)

// accountsOf returns the Kafka accounts of the users in a hub's settings. hubs are all hubs that
// the log stores.
//
// An operator can write to topics, because an operator's pipelines can write to them anyway.
// Deleting a topic or changing its retention destroys data, and is left to admins.
// A user who is limited to a group of devices only reads, and only the topics that the user's patterns name.
func accountsOf(hub string, hubs []string, values map[string][]byte, logger *slog.Logger) []access.Account {
	own := ownTopicsOf(hub, hubs)
	isHub := func(name string) bool { return name == hub || slices.Contains(hubs, name) }
	alarmTopic, _ := settings.ParseAlarmTopic(values[settings.AlarmTopic])
	var all []access.Account
	for key, value := range values {
		name, ok := strings.CutPrefix(key, users.SettingPrefix)
		if !ok {
			continue
		}
		a, _, err := users.ParseRecord(value)
		if err != nil || a.Name != name {
			logger.Warn("a user cannot sign in to Kafka, because the stored user is invalid or from a newer version", "user", name, "err", err)
			continue
		}
		a.AlarmTopics = []string{alarmTopic}
		account := access.Account{
			Name: name, May: access.Read,
			Verifiers: map[string]access.Verifier{access.ScramSHA256: access.Verifier(a.SHA256), access.ScramSHA512: access.Verifier(a.SHA512)},
			Reads:     func(topic string) bool { return !own.hides(topic) && a.MayRead(hub, topic) },
			Writes:    func(topic string) bool { return !own.has(topic) },
			Creates:   func(topic string) bool { return eventlog.CheckNewTopic(topic, isHub) == nil },
		}
		switch {
		case a.May(users.Administer):
			account.May = access.Admin
		case a.May(users.Operate):
			account.May = access.Write
		}
		all = append(all, account)
	}
	return all
}

// ownTopics are the topics that hubs write for themselves.
type ownTopics struct {
	hidden   map[string]bool // has every such topic; true if users must not read it
	prefixes []string        // of further hidden topics
}

// ownTopicsOf hides the internal topics of a hub, and all own topics of the other hubs.
func ownTopicsOf(hub string, hubs []string) ownTopics {
	own := ownTopics{hidden: map[string]bool{}}
	for _, name := range append(slices.Clone(hubs), hub) {
		own.prefixes = append(own.prefixes, eventlog.WebhookPrefix(name), eventlog.ActorStatePrefix(name))
		for _, t := range eventlog.AllHubTopics(name, 1, eventlog.HubTopicOptions{}) {
			own.hidden[t.Name] = t.Internal || name != hub
		}
		if names := eventlog.NamesOf(name); name != hub { // the log hides those of hub once they are claimed
			own.hidden[names.MQTTLog], own.hidden[names.MQTTState] = true, true
		}
	}
	return own
}

func (o ownTopics) hides(topic string) bool {
	return o.hidden[topic] || slices.ContainsFunc(o.prefixes, func(prefix string) bool { return strings.HasPrefix(topic, prefix) })
}

// has also reports true for a name that would make the log take a topic for a new hub.
func (o ownTopics) has(topic string) bool {
	_, own := o.hidden[topic]
	return own || o.hides(topic) || strings.HasSuffix(topic, "."+eventlog.TopicDeviceLog)
}
