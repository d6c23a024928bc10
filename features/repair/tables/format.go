package tables

import (
	"encoding/json"
	"fmt"

	"github.com/gemello/gemello/windows"
	"github.com/gemello/gemello/windows/doubts"
	"github.com/gemello/gemello/windows/reasons"
)

const (
	// KeyPrefix begins the key of a stored table, and is followed by the topic, a slash and the pipeline.
	KeyPrefix = "d/"
	// formatVersion is that of a stored table, which docs/internals/formats/repairs.md describes.
	formatVersion = 1
)

// Key returns the key of the table's record.
func (t *Table) Key() string { return KeyPrefix + t.Topic + "/" + t.Pipeline }

type storedTable struct {
	Version  int    `json:"version"`
	Pipeline string `json:"pipeline"`
	Topic    string `json:"topic"`
	doubts.Layout
	Known   bool                `json:"known,omitempty"`
	TopicID string              `json:"topicId,omitempty"`
	Begin   *windows.Tick       `json:"begin,omitempty"`
	Covered []storedEnds        `json:"covered,omitempty"`
	Noted   uint64              `json:"noted,omitempty"`
	Types   map[string]SeenType `json:"types,omitempty"`
	Entries []storedEntry       `json:"entries,omitempty"`
}

type storedEnds struct {
	First windows.Tick `json:"first"`
	Last  windows.Tick `json:"last"`
}

type storedEntry struct {
	Device   string       `json:"device,omitempty"`
	First    windows.Tick `json:"first"`
	Last     windows.Tick `json:"last"`
	State    doubts.State `json:"state"`
	Cause    storedReason `json:"cause"`
	Obstacle storedReason `json:"obstacle,omitzero"`
	Accepted bool         `json:"accepted,omitempty"`
	Since    windows.Tick `json:"since"`
}

type storedReason struct {
	Code    reasons.Code `json:"code"`
	Subject string       `json:"subject,omitempty"`
	Late    reasons.Late `json:"late,omitempty"`
}

// maxSubjectBytes keeps a full table within one record. It is the length of the longest topic's name.
const maxSubjectBytes = 249

func storeReason(r reasons.Reason) storedReason {
	stored := storedReason{Code: r.Code, Subject: r.Subject, Late: r.Late}
	if quoted, _ := json.Marshal(r.Subject); len(quoted) > maxSubjectBytes+len(`""`) {
		stored.Subject = ""
	}
	return stored
}

func (r storedReason) reason() reasons.Reason {
	return reasons.Reason{Code: r.Code, Subject: r.Subject, Late: r.Late}
}

// Encode returns the stored form of the table.
func (t *Table) Encode() ([]byte, error) {
	s := storedTable{
		Version: formatVersion, Pipeline: t.Pipeline, Topic: t.Topic, Layout: t.Layout,
		Known: t.Known, TopicID: t.TopicID, Noted: t.Noted, Types: t.Types,
	}
	if t.Begin != windows.Never {
		s.Begin = &t.Begin
	}
	for _, ends := range t.Covered {
		s.Covered = append(s.Covered, storedEnds{ends.First(), ends.Last()})
	}

	for _, e := range t.Entries {
		s.Entries = append(s.Entries, storedEntry{
			Device: e.Device, First: e.Ends.First(), Last: e.Ends.Last(), State: e.State,
			Cause: storeReason(e.Cause), Obstacle: storeReason(e.Obstacle), Accepted: e.Accepted, Since: e.Since,
		})
	}
	return json.Marshal(s)
}

// Decode reads the result of [Table.Encode].
func Decode(value []byte) (*Table, error) {
	var s storedTable
	if err := json.Unmarshal(value, &s); err != nil {
		return nil, err
	}
	if s.Version != formatVersion {
		return nil, fmt.Errorf("unknown format version %d; upgrade this node", s.Version)
	}

	t := &Table{Pipeline: s.Pipeline, Topic: s.Topic, Layout: s.Layout, Known: s.Known, TopicID: s.TopicID, Begin: windows.Never, Noted: s.Noted, Types: s.Types}
	if s.Begin != nil {
		t.Begin = *s.Begin
	}
	for _, ends := range s.Covered {
		t.Covered = t.Covered.With(windows.Between(ends.First, ends.Last))
	}

	for _, e := range s.Entries {
		doubt := doubts.Doubt{State: e.State, Cause: e.Cause.reason(), Obstacle: e.Obstacle.reason(), Accepted: e.Accepted}
		t.Entries = append(t.Entries, doubts.Entry{Device: e.Device, Ends: windows.Between(e.First, e.Last), Doubt: doubt, Since: e.Since})
	}
	return t, nil
}
