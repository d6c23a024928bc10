package state

import (
	"encoding/binary"
	"encoding/json"
	"errors"
	"fmt"

	"github.com/gemello/gemello/ingest/mqtt/bus"
)

// Record is an entry of the broker's log: a *[Message], or a pointer to one of the types in this file
// and in copies.go.
type Record interface{ kind() byte }

// Key names a session. A device has one session, whose ClientID is empty.
type Key struct {
	Kind     bus.Kind `json:"kind"`
	Name     string   `json:"name"`
	ClientID string   `json:"clientId,omitempty"`
}

// KeyOf returns the key of a client's session.
func KeyOf(who bus.Principal, clientID string) Key { return Key{who.Kind, who.Name, clientID} }

// Who returns the owner of the session.
func (k Key) Who() bus.Principal { return bus.Principal{Kind: k.Kind, Name: k.Name} }

// Ref names one connection of a session. A record with a Ref has no effect once the session has
// another connection, so a node that was slow or cut off cannot disturb its successor.
type Ref struct {
	Key
	Conn uint64 `json:"conn"` // random, and never 0
}

// Connect makes a connection that of its session.
type Connect struct {
	Ref
	Process    string `json:"process"`    // that serves the connection
	Generation string `json:"generation"` // of the owner; a namesake does not inherit the session
	Clean      bool   `json:"clean,omitempty"`
	Expiry     uint32 `json:"expiry,omitempty"`
	Will       *Will  `json:"will,omitempty"`
}

// Evict asks the node that serves a connection to end it, because the client has connected elsewhere.
type Evict struct{ Ref }

// Disconnect ends a connection, and stores exactly how far its deliveries have come.
type Disconnect struct {
	Ref
	Expiry     uint32          `json:"expiry,omitempty"`
	Will       Fate            `json:"will,omitempty"`
	Next       int64           `json:"next"` // all earlier messages were sent
	Inflight   []Inflight      `json:"inflight,omitempty"`
	Unreleased []uint16        `json:"unreleased,omitempty"`
	Scans      []Scan          `json:"scans,omitempty"`
	Inherited  map[int32]int64 `json:"inherited,omitempty"` // Next of each inherited queue, by its ID
}

// Subscribe changes the stored subscriptions of a session.
type Subscribe struct {
	Ref
	Add    []Filter `json:"add,omitempty"`
	Remove []string `json:"remove,omitempty"`
	Scans  []uint64 `json:"scans,omitempty"` // FilterHash of the added filters whose retained messages are owed
	Next   int64    `json:"next,omitempty"`  // with Remove: all earlier messages were sent
}

// Progress limits how many messages connected clients get again if their node is killed.
type Progress struct {
	Sessions []Position `json:"sessions"`
}

// Position says that a client has acknowledged all messages before an offset.
type Position struct {
	Ref
	Next      int64           `json:"next"`
	Scanning  bool            `json:"scanning,omitempty"`  // some retained messages may not be acknowledged
	Inherited map[int32]int64 `json:"inherited,omitempty"` // Next of each inherited queue, by its ID
}

// Gone ends all connections of a process that has died.
type Gone struct {
	Process string `json:"process"`
}

// End deletes a session with its will.
type End struct{ Ref }

// Discard drops the will of a client that may not publish it.
type Discard struct{ Ref }

// Expire deletes the retained messages whose lifetime is over at a time.
type Expire struct {
	At int64 `json:"at"`
}

// Saved says that the state as of a position is in the compacted topic.
type Saved struct {
	Position int64 `json:"position"`
}

// AsksForSave reports whether the record is a node's request that the leader save without delay. The request
// is not a separate kind of record, because older nodes would not know that kind.
func (s Saved) AsksForSave() bool { return s.Position == 0 }

// Upgrade turns on copies, inherited queues and superseded wills. It is a record, because a stored log can
// begin with records that were applied without those rules.
type Upgrade struct{}

// The second byte of a record.
const (
	kindMessage    = 'm'
	kindConnect    = 'c'
	kindEvict      = 'v'
	kindDisconnect = 'd'
	kindSubscribe  = 's'
	kindProgress   = 'p'
	kindGone       = 'g'
	kindEnd        = 'e'
	kindDiscard    = 'w'
	kindExpire     = 'x'
	kindSaved      = 'k'
	kindLimits     = 'l'
	kindUpgrade    = 'u'
	kindCopy       = 'y'
	kindCopies     = 'i'
	kindUncopied   = 'n'
)

func (Message) kind() byte    { return kindMessage }
func (Connect) kind() byte    { return kindConnect }
func (Evict) kind() byte      { return kindEvict }
func (Disconnect) kind() byte { return kindDisconnect }
func (Subscribe) kind() byte  { return kindSubscribe }
func (Progress) kind() byte   { return kindProgress }
func (Gone) kind() byte       { return kindGone }
func (End) kind() byte        { return kindEnd }
func (Discard) kind() byte    { return kindDiscard }
func (Expire) kind() byte     { return kindExpire }
func (Saved) kind() byte      { return kindSaved }
func (Limits) kind() byte     { return kindLimits }
func (Upgrade) kind() byte    { return kindUpgrade }
func (Copy) kind() byte       { return kindCopy }
func (Copies) kind() byte     { return kindCopies }
func (Uncopied) kind() byte   { return kindUncopied }

// version1 is the first byte of each value, in the log and in the compacted topic.
const version1 = 1

var errVersion = errors.New("the record has an unknown format; upgrade this node")

// Encode returns the value of a record in the log. It also takes the types in this file by value.
func Encode(r Record) []byte {
	switch r := r.(type) {
	case *Message:
		return AppendMessage(nil, r)
	case *Copy:
		return append(binary.BigEndian.AppendUint64([]byte{version1, kindCopy}, r.Round), r.Entries...)
	}
	return appendJSON([]byte{version1, r.kind()}, r)
}

func appendJSON(b []byte, v any) []byte {
	text, _ := json.Marshal(v) // the types have nothing that JSON cannot hold
	return append(b, text...)
}

// Decode reads what Encode wrote. A message or a copy shares memory with value.
func Decode(value []byte) (Record, error) {
	if len(value) < 2 || value[0] != version1 {
		return nil, errVersion
	}
	var r Record
	switch value[1] {
	case kindMessage:
		m, err := decodeMessage(value)
		if err != nil {
			return nil, err
		}
		return m, nil
	case kindCopy:
		if len(value) < 10 {
			return nil, errMessage
		}
		return &Copy{Round: binary.BigEndian.Uint64(value[2:]), Entries: value[10:]}, nil
	case kindConnect:
		r = &Connect{}
	case kindEvict:
		r = &Evict{}
	case kindDisconnect:
		r = &Disconnect{}
	case kindSubscribe:
		r = &Subscribe{}
	case kindProgress:
		r = &Progress{}
	case kindGone:
		r = &Gone{}
	case kindEnd:
		r = &End{}
	case kindDiscard:
		r = &Discard{}
	case kindExpire:
		r = &Expire{}
	case kindSaved:
		r = &Saved{}
	case kindLimits:
		r = &Limits{}
	case kindUpgrade:
		r = &Upgrade{}
	case kindCopies:
		r = &Copies{}
	case kindUncopied:
		r = &Uncopied{}
	default:
		return nil, errVersion
	}
	if err := json.Unmarshal(value[2:], r); err != nil {
		return nil, fmt.Errorf("cannot decode a record of kind %q: %w", value[1], err)
	}
	return r, nil
}
