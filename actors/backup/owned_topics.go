package backup

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/gemello/gemello/actors/settings"
	"github.com/gemello/gemello/persistence/backupfile"
	"github.com/gemello/gemello/persistence/eventlog"
)

// OwnedTopic declares a topic that belongs to a feature. The declaration must not depend on a running
// node, because a restore has none.
type OwnedTopic struct {
	eventlog.TopicSpec
	// Owner names the feature in errors, such as "the MQTT broker".
	Owner string
	// Level is that of the gate that must be open before the topic is claimed. A node of a lower level
	// would leave the topic out of its backups, and might show the topic to users.
	Level int
	// Backup is backupfile.KindTopic if backups have the newest value of each key, and 0 if they leave the topic
	// out. Such a topic must be compacted and have one partition. Any other kind belongs to a single topic.
	Backup backupfile.Kind
	// Omit reports whether backups leave out a key, such as one whose value is an offset. It may be nil.
	Omit func(key string) bool
	// OwnClaim is nil unless the feature stores the claim in a separate, backed-up setting. It reports
	// whether the settings have the claim, and which topics a restore then creates if they are missing.
	OwnClaim func(settings map[string][]byte) (claimed bool, create []eventlog.TopicSpec)
}

// keyPrefix returns what precedes the keys of the topic's records in a backup.
func (t *OwnedTopic) keyPrefix() string {
	if t.Backup == backupfile.KindTopic {
		return t.Name + "/"
	}
	return ""
}

// ownedEntries returns what a backup has of the features' topics, in the order of the file. Each
// feature limits the size of its records.
func (o *Options) ownedEntries(ctx context.Context) (entries []backupfile.Entry, err error) {
	for _, t := range o.OwnedTopics {
		claimed := o.Settings.Claimed(o.Hub, t.Name)
		if t.OwnClaim != nil {
			claimed, _ = t.OwnClaim(o.Settings.Snapshot())
		}
		if !claimed || t.Backup == 0 {
			continue
		}
		records, err := o.Log.ReadSnapshot(ctx, t.Name)
		if err != nil && !errors.Is(err, eventlog.ErrNoTopic) {
			return nil, fmt.Errorf("cannot back up %s: %w", t.Owner, err)
		}
		for key, value := range records {
			if t.Omit == nil || !t.Omit(key) {
				entries = append(entries, backupfile.Entry{Kind: t.Backup, Key: t.keyPrefix() + key, Value: value})
			}
		}
	}
	slices.SortFunc(entries, func(a, b backupfile.Entry) int { return cmp.Or(cmp.Compare(a.Kind, b.Kind), cmp.Compare(a.Key, b.Key)) })
	// The settings in the backup must not be older than the state that a feature has derived from them.
	return entries, o.Settings.CatchUp(ctx)
}

// topicOf returns the topic and the key of an entry that ownedEntries has made.
func (p *RestorePlan) topicOf(e *backupfile.Entry) (topic *OwnedTopic, key string, err error) {
	for i := range p.owned {
		t := &p.owned[i]
		if key, ok := strings.CutPrefix(e.Key, t.keyPrefix()); ok && t.Backup == e.Kind {
			return t, key, nil
		}
	}
	return nil, "", fmt.Errorf("cannot restore the record %.200q, because this version of gemello does not know its topic; use the version that created the backup", e.Key)
}

// claims returns the settings that claim the topics whose records the backup has.
func (p *RestorePlan) claims() (entries []settings.Entry) {
	for _, t := range p.filled {
		if t.OwnClaim == nil {
			entries = append(entries, settings.TopicClaim(p.verified.Header.Hub, t.Name))
		}
	}
	return entries
}

// OwnedTopics returns the names of the topics of features and pipelines that must not exist before the restore,
// because the restored hub would inherit the records of an earlier hub.
func (p *RestorePlan) OwnedTopics() (names []string) {
	for _, t := range p.owned {
		if t.OwnClaim != nil || slices.ContainsFunc(p.filled, func(other *OwnedTopic) bool { return other.Owner == t.Owner }) {
			names = append(names, t.Name)
		}
	}
	if len(p.pipelines) > 0 { // they would merge the partial results of the earlier hub again
		own := eventlog.NamesOf(p.verified.Header.Hub)
		names = append(names, own.Shuffles[:]...)
	}
	if p.formerTwins {
		names = append(names, eventlog.NamesOf(p.verified.Header.Hub).TwinHistory)
	}
	return append(names, p.actors.Reserved()...)
}

// createClaimed creates the topics of [OwnedTopic.OwnClaim]. A topic that has outlasted the hub in an
// external Kafka cluster stays as it is.
func (r *restore) createClaimed(ctx context.Context) error {
	values := map[string][]byte{}
	for i := range r.settings {
		values[string(r.settings[i].Key)] = r.settings[i].Value
	}
	for _, t := range r.o.Plan.owned {
		if t.OwnClaim == nil {
			continue
		}
		_, create := t.OwnClaim(values)
		for _, spec := range create {
			_, err := r.o.Log.Topic(ctx, spec.Name)
			if errors.Is(err, eventlog.ErrNoTopic) {
				err = r.o.Log.EnsureTopics(ctx, spec)
			}
			if err != nil {
				return fmt.Errorf("cannot set up the topics of %s: %w", t.Owner, err)
			}
		}
	}
	return nil
}
