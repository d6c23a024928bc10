package supervisor

import (
	"context"
	"encoding/json"
	"fmt"
	"log/slog"
	"maps"
	"slices"
	"time"

	"github.com/gemello/gemello/features/pubsub/state"
	"github.com/gemello/gemello/persistence/eventlog"
)

// mark says which log a saved state belongs to. Every transaction ends with it, under markKey
// (docs/internals/formats/mqtt-log.md).
type mark struct {
	// Log is the ID of the broker's log in hexadecimal.
	Log string `json:"log"`
	// Epoch is random, and changes when the state is moved to another position of a log. It is empty only
	// if nothing is saved.
	Epoch    string `json:"epoch"`
	Position int64  `json:"position"`
}

const (
	markKey     = "m"
	markVersion = 1
)

func (m mark) encode() []byte {
	text, _ := json.Marshal(m) // texts and a number can always be encoded
	return append([]byte{markVersion}, text...)
}

// decodeMark returns the zero mark for an empty value.
func decodeMark(value []byte) (m mark, err error) {
	if len(value) > 0 && (value[0] != markVersion || json.Unmarshal(value[1:], &m) != nil) {
		return m, fmt.Errorf("the stored record %q is damaged or from a newer version of gemello", markKey)
	}
	return m, nil
}

// store reads and writes the compacted topic that has the saved state.
type store struct {
	log    *eventlog.Log
	hub    string
	topic  eventlog.TopicSpec
	logger *slog.Logger
}

// read returns the newest saved state.
func (s *store) read(ctx context.Context) (*state.State, mark, error) {
	values, err := s.log.ReadSnapshot(ctx, s.topic.Name)
	if err != nil {
		return nil, mark{}, fmt.Errorf("cannot read topic %s: %w", s.topic.Name, err)
	}
	m, err := decodeMark(values[markKey])
	if err != nil {
		return nil, m, err
	}
	delete(values, markKey)
	st := state.New()
	for _, key := range slices.Sorted(maps.Keys(values)) {
		if err := st.Load([]byte(key), values[key]); err != nil {
			return nil, m, err
		}
		delete(values, key) // or the node would hold the state twice
	}
	return st, m, nil
}

// readMark returns the mark of the newest saved state.
func (s *store) readMark(ctx context.Context) (mark, error) {
	ctx, cancel := context.WithTimeout(ctx, requestTime)
	defer cancel()
	r, _, found, err := s.log.LastCommitted(ctx, s.topic.Name, 0, []byte(markKey))
	if err != nil || !found {
		return mark{}, err
	}
	return decodeMark(r.Value)
}

// commitTime is long enough for a transaction that has the whole state.
const commitTime = time.Minute

// fence makes this node the only writer. When it returns, no earlier transaction is open.
func (s *store) fence(ctx context.Context) (*eventlog.Term, error) {
	ctx, cancel := context.WithTimeout(ctx, requestTime)
	defer cancel()
	term, err := s.log.NewTerm(ctx, s.hub+".mqtt", eventlog.TermOptions{Timeout: commitTime})
	if err != nil {
		return nil, err
	}
	// Kafka may answer before it has written the end of the previous writer's last transaction.
	if _, _, err := s.log.LastByKey(ctx, s.topic.Name, 0, []byte(markKey)); err != nil {
		term.Close()
		return nil, err
	}
	return term, nil
}

// maxRecord is a little less than the largest batch that a log takes by default.
const maxRecord = 990_000

// commit writes changes and their mark in one transaction. After an error, the term is over.
func (s *store) commit(ctx context.Context, term *eventlog.Term, changes []state.Change, m mark) error {
	records := make([]eventlog.Record, 0, len(changes)+1)
	for _, c := range changes {
		if size := len(c.Key) + len(c.Value); size > maxRecord {
			// The log would refuse this transaction and all later ones.
			s.logger.Warn("an mqtt session is too large to be saved, and will not outlast a restart; let the client use fewer or shorter filters",
				"key", fmt.Sprintf("%.200q", c.Key), "bytes", size)
			c.Value = nil
		}
		records = append(records, eventlog.Record{Topic: s.topic.Name, Key: c.Key, Value: c.Value})
	}
	return term.Commit(ctx, append(records, eventlog.Record{Topic: s.topic.Name, Key: []byte(markKey), Value: m.encode()}))
}
