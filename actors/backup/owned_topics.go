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
	// Backup is backupfile.KindTopic if backups have the newest value of each key, and 0 if they leave the topic
	// out. Such a topic must be compacted and have one partition. Any other kind belongs to a single topic.
	Backup backupfile.Kind
	// Omit reports whether backups leave out a key, such as one whose value is an offset. It may be nil.
	Omit func(key string) bool
	// Erase returns a record's value without the data of erased devices, or nil to leave the record out. It is
	// called only if there are erasures, and may be nil.
	Erase func(key string, value []byte, erased Erasures) ([]byte, error)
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

// isClaimed reports whether the feature has claimed the topic. Otherwise a topic of that name is a user's.
func (t *OwnedTopic) isClaimed(hub string, s *settings.Settings) bool {
	if t.OwnClaim == nil {
		return s.Claimed(hub, t.Name)
	}
	claimed, _ := t.OwnClaim(s.Snapshot())
	return claimed
}

// backedUp returns the value that a backup has of a record, or nil.
func (t *OwnedTopic) backedUp(key string, value []byte, erased Erasures) ([]byte, error) {
	switch {
	case t.Omit != nil && t.Omit(key):
		return nil, nil
	case t.Erase != nil && len(erased) > 0:
		return t.Erase(key, value, erased)
	}
	return value, nil
}

// gatherOwnedTopics copies the records of the features' topics, in the order of the file. Each
// feature limits the size of its records.
func (t *taker) gatherOwnedTopics(ctx context.Context) error {
	for _, topic := range t.OwnedTopics {
		if topic.Backup == 0 || !topic.isClaimed(t.Hub, t.Settings) {
			continue
		}

		records, err := t.Log.ReadSnapshot(ctx, topic.Name)
		if err != nil && !errors.Is(err, eventlog.ErrNoTopic) {
			return fmt.Errorf("cannot back up %s: %w", topic.Owner, err)
		}

		for key, value := range records {
			value, err := topic.backedUp(key, value, t.erasures)
			if err != nil {
				return fmt.Errorf("cannot back up %s: %w", topic.Owner, err)
			}
			if value == nil {
				continue
			}

			t.header.Announce(topic.Backup)
			t.owned = append(t.owned, backupfile.Entry{Kind: topic.Backup, Key: topic.keyPrefix() + key, Value: value})
		}
	}

	slices.SortFunc(t.owned, func(a, b backupfile.Entry) int {
		return cmp.Or(cmp.Compare(a.Kind, b.Kind), cmp.Compare(a.Key, b.Key))
	})
	return nil
}

// topicOf returns the topic and the key of an entry that gatherOwnedTopics has made.
func (p *RestorePlan) topicOf(e *backupfile.Entry) (topic *OwnedTopic, key string, err error) {
	for i := range p.owned {
		t := &p.owned[i]
		if key, ok := strings.CutPrefix(e.Key, t.keyPrefix()); ok && t.Backup == e.Kind {
			return t, key, nil
		}
	}
	return nil, "", fmt.Errorf("cannot restore the record %.200q, because this version of gemello does not know its topic; use the version that created the backup", e.Key)
}

// checkOwned notes that the backup has a record of a feature's topic.
func (p *RestorePlan) checkOwned(e *backupfile.Entry) error {
	t, _, err := p.topicOf(e)
	if err != nil {
		return err
	}

	if !slices.Contains(p.filled, t) {
		p.filled = append(p.filled, t)
	}
	return nil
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

// restoreOwned writes a record of a feature's topic, which has one partition.
func (r *restorer) restoreOwned(ctx context.Context, e *backupfile.Entry) error {
	t, key, err := r.Plan.topicOf(e)
	if err != nil {
		return err
	}
	return r.out.write(ctx, t.Name, 0, key, e.Value)
}

// createClaimed creates the topics of [OwnedTopic.OwnClaim]. A topic that has outlasted the hub in an
// external Kafka cluster stays as it is.
func (r *restorer) createClaimed(ctx context.Context) error {
	values := r.settingValues()
	for _, t := range r.Plan.owned {
		if t.OwnClaim == nil {
			continue
		}

		_, create := t.OwnClaim(values)
		for _, spec := range create {
			_, err := r.Log.Topic(ctx, spec.Name)
			if errors.Is(err, eventlog.ErrNoTopic) {
				err = r.Log.EnsureTopics(ctx, spec)
			}
			if err != nil {
				return fmt.Errorf("cannot set up the topics of %s: %w", t.Owner, err)
			}
		}
	}
	return nil
}
