package definition

import (
	"encoding/json"
	"fmt"
	"time"
)

// StoredVersion is the version of the format of [Stored] (docs/internals/formats/settings.md). Each earlier
// version lacks only some of its options.
const StoredVersion = 7

// Stored is a sink as the hub's settings hold it.
type Stored struct {
	Version int `json:"version"`
	// ID stays the same while the sink keeps its position.
	ID string `json:"id"`
	// Definition has its defaults applied and its secrets removed.
	Definition Sink `json:"definition"`
	// Sealed is the JSON of the whole definition, encrypted with the hub key.
	Sealed      []byte    `json:"sealed"`
	Kind        string    `json:"kind"`
	Destination string    `json:"destination"`
	Created     time.Time `json:"created"`
	Paused      bool      `json:"paused,omitempty"`

	// SecretGenerated says that the hub has chosen the webhook's signing secret, so an export does not ask for it.
	SecretGenerated bool `json:"secretGenerated,omitempty"`

	// Shift spreads the sinks of small topics over the nodes: the owner of the hub's partition p + Shift
	// delivers partition p. It stays the same while the ID does.
	Shift int32 `json:"shift,omitempty"`

	// TopicSince is when the hub last deleted or created the topic of an MQTT sink. The sink's earlier
	// messages came from another topic with the same name.
	TopicSince time.Time `json:"topicSince,omitzero"`

	// StartOffsets are the offsets at which the sink begins, by partition. They apply only to the
	// topic with the ID StartTopic, so they are ignored in a hub that was restored from a backup.
	StartTopic   []byte          `json:"startTopic,omitempty"`
	StartOffsets map[int32]int64 `json:"startOffsets,omitempty"`

	// Lost counts the offsets that retention deleted before the sink delivered them, since an
	// admin last acknowledged such a loss.
	Lost   int64     `json:"lost,omitempty"`
	LostAt time.Time `json:"lostAt,omitzero"`

	// Fields are the columns that a Kafka sink has put into its schema, in their order there.
	Fields []Field `json:"fields,omitempty"`
	// Moves counts the changes of a Kafka sink's destination that gave the sink another consumer group.
	Moves int `json:"moves,omitempty"`
	// Partitions is the number of the destination's partitions over which a sink with upserts spreads its keys.
	Partitions int32 `json:"partitions,omitempty"`
	// OwnLog is true once a Kafka sink has found that its brokers are those of the hub's own log.
	OwnLog bool `json:"ownLog,omitempty"`

	// Retry is the last request to deliver the dead letters again.
	Retry *Retry `json:"retry,omitempty"`
}

// WritesOwnTopic reports whether the sink is known to write to a topic of the hub's own log.
func (s *Stored) WritesOwnTopic(topic string) bool {
	return s.Definition.KafkaTopic == topic && (s.OwnLog || s.Definition.Kafka == LocalKafka)
}

// DecodeStored parses the stored value of a sink.
func DecodeStored(value []byte) (*Stored, error) {
	s := &Stored{}
	if err := json.Unmarshal(value, s); err != nil {
		return nil, fmt.Errorf("cannot parse the stored sink definition: %w", err)
	}
	if s.Version < 1 || s.Version > StoredVersion {
		return nil, fmt.Errorf("the sink is stored in format version %d, which this release cannot read; upgrade this node", s.Version)
	}
	return s, nil
}
