package twoseries

import (
	"fmt"
	"strings"

	"github.com/gemello/gemello/internal/mqtttopic"
	"github.com/gemello/gemello/sql"
	"github.com/gemello/gemello/sql/syntax"
	"github.com/gemello/gemello/windows"
	"github.com/gemello/gemello/windows/remark"
)

// Event is a message of a device, or one of several events in such a message.
type Event struct {
	Sender string
	Topic  string // of MQTT; may be empty
	// Message differs from that of the previous message. Number counts the events of a batch from 1, and is 0
	// for the only event of a message. JSON is needed only in a batch.
	Message int64
	Number  int
	JSON    []byte
	// Measured is the time that a driver has given the event, or 0.
	Measured windows.Tick
}

// EventOf returns the event that an envelope describes. The result refers to the envelope and the text.
func EventOf(e *sql.Envelope, message int64, topic string, text []byte) Event {
	event := Event{Sender: e.DeviceID, Topic: topic, Message: message, Number: e.Event, JSON: text}
	if e.Measured != e.Enqueued {
		event.Measured = e.Measured
	}
	return event
}

// A Check remembers the recent values of fields in bounded memory. The zero value is ready to use. A Check is not
// safe for concurrent use.
type Check struct {
	Topics mqtttopic.Series

	batch   batch
	watched []*field
}

// Reset forgets all values.
func (c *Check) Reset() {
	c.Topics.Forget()
	c.batch = batch{}
}

// Scope returns a value that tells apart the users of one Check, such as the keys of different rules.
func Scope(user, key string) uint64 { return mqtttopic.Mix(mqtttopic.Mix(0, user), key) }

// Inspect notes the fields of an event that a reader has accepted, and that env shows. It returns a remark about
// the first field with two series, if there is such a field.
func (c *Check) Inspect(r *Reader, scope uint64, env *sql.Env, e *Event) (finding remark.Event, found bool) {
	hasTopic := e.Topic != "" && !r.ReadsTopic
	if !hasTopic && e.Number == 0 {
		return finding, false
	}

	scope, c.watched = r.split(env, scope, c.watched[:0])
	for _, f := range c.watched {
		if hasTopic {
			sighting := mqtttopic.Sighting{Topic: e.Topic, Value: digestOf(env.Field(f.PayloadField)), Measured: int64(e.Measured)}
			other := c.Topics.OtherTopic(scope, e.Sender, f.name, &sighting)
			if other != "" && !found {
				text := fmt.Sprintf("%s on %.120q and on %.120q", f.name, min(other, e.Topic), max(other, e.Topic))
				finding, found = remark.Event{Kind: remark.OtherTopic, Text: text}, true
			}
		}

		if e.Number > 0 && !found {
			if members := c.batch.sameTime(mqtttopic.Mix(scope, f.name), f.Path, e); members != nil {
				finding, found = remark.Event{Kind: remark.SameTime, Text: describe(f.name, members), Member: syntax.PathText(members[0].path)}, true
			}
		}
	}

	finding.Sender = e.Sender
	return finding, found
}

// Suspect is the sender of a reader's newest finding. The zero value stands for no finding.
type Suspect struct {
	sender, topic string
	byTopic       bool
}

// Note makes the event of a finding the suspect.
func (s *Suspect) Note(finding *remark.Event, e *Event) {
	if s.sender != e.Sender || s.topic != e.Topic {
		s.sender, s.topic = strings.Clone(e.Sender), strings.Clone(e.Topic)
	}
	s.byTopic = finding.Kind == remark.OtherTopic
}

// IsSplit reports whether an event shows that a sensor rule has divided the suspect since. The suspect's topic
// then has another sender, and a part of a batch has a name that begins with the suspect's.
func (s *Suspect) IsSplit(e *Event) bool {
	if s.topic == "" || e.Topic != s.topic || e.Sender == s.sender {
		return false
	}

	// A colon joins the parts of a name. If the name is no valid ID, it gets hyphens instead, and two before a hash.
	stem, _, _ := strings.Cut(s.sender, "--")
	isDerivedID := strings.HasPrefix(e.Sender, stem+"-") && strings.Contains(e.Sender, "--")
	return s.byTopic || isDerivedID || strings.HasPrefix(e.Sender, s.sender+":")
}

// A Quota limits the messages that are inspected, so that the check costs a busy hub next to nothing. It divides
// the senders into classes, so that one busy sender does not use up the quota. The zero value is full.
type Quota [256]uint8

// Take reports whether a message of a sender is within the quota, and counts the message.
func (q *Quota) Take(sender string) bool {
	const perClass = 48
	used := &q[uint8(mqtttopic.Mix(0, sender))]
	if *used == perClass {
		return false
	}

	*used++
	return true
}
