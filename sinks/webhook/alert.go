package webhook

import (
	"bytes"
	"crypto/sha256"
	"encoding/base64"
	"encoding/json"
	"fmt"
	"strings"
	"unicode/utf8"

	"github.com/gemello/gemello/sinks"
	"github.com/gemello/gemello/sinks/notice"
	"github.com/gemello/gemello/sinks/rows"
)

// alert is a record as a sink posts it.
type alert struct {
	id      string
	sink    string
	record  *sinks.Record
	sender  rows.Sender
	members []rows.Member // of the row; valid until the scanner is used again
	notRow  error         // why the record has no members; nil if it is a row
	retried bool          // the record is a dead letter

	notice *notice.Notice // nil unless the post is about alarms
	brief  bool           // {{$text}} leaves out the details
}

func newAlert(scanner *rows.Scanner, p *sinks.Partition, r *sinks.Record) *alert {
	a := &alert{id: messageID(p, r.Offset), sink: p.Sink, retried: p.Retry, record: r, sender: rows.SenderOf(r.Headers)}
	a.members, a.notRow = scanner.Scan(r.Value, a.sender)
	return a
}

// messageID returns the webhook-id of a record. It depends only on the sink and on the record's
// place in the log, so every node computes the same ID for every attempt.
func messageID(p *sinks.Partition, offset int64) string {
	sum := sha256.Sum256(fmt.Appendf(nil, "%s\n%s\n%x\n%d\n%d", p.HubID, p.SinkID, p.TopicID, p.Number, offset))
	return fmt.Sprintf("msg_%x", sum[:16])
}

func (a *alert) timestamp() string {
	return a.record.Timestamp.UTC().Format("2006-01-02T15:04:05.000Z")
}

// data returns the record's value as JSON, or nil if the value is not UTF-8.
func (a *alert) data() []byte {
	switch value := a.record.Value; {
	case a.sender.IsDevice():
		var object []byte
		for i := range a.members {
			object = rows.AppendMember(object, &a.members[i])
		}
		return append(object, '}')
	case len(value) == 0:
		return []byte("null")
	case !utf8.Valid(value):
		return nil
	case json.Valid(value):
		return value
	default:
		return quote(string(value))
	}
}

// envelope returns the body of a post that has no template.
func (a *alert) envelope() ([]byte, error) {
	r := a.record
	body := struct {
		Type       string          `json:"type"`
		ID         string          `json:"id"`
		Timestamp  string          `json:"timestamp"`
		Sink       string          `json:"sink"`
		Topic      string          `json:"topic"`
		Partition  int32           `json:"partition"`
		Offset     int64           `json:"offset"`
		Key        string          `json:"key,omitempty"`
		Subject    string          `json:"subject,omitempty"`
		Link       string          `json:"link,omitempty"`
		Test       bool            `json:"test,omitempty"`
		Data       json.RawMessage `json:"data,omitempty"`
		DataBase64 string          `json:"dataBase64,omitempty"`
	}{Type: "gemello.row", ID: a.id, Timestamp: a.timestamp(), Sink: a.sink, Topic: r.Topic, Partition: r.Partition, Offset: r.Offset, Data: a.data()}
	if utf8.Valid(r.Key) {
		body.Key = string(r.Key)
	}
	if n := a.notice; n != nil {
		body.Subject, body.Link, body.Test = n.Subject(), n.Link(), n.Test
	}
	if body.Data == nil {
		body.DataBase64 = base64.StdEncoding.EncodeToString(r.Value)
	}
	return marshal(&body)
}

// marshal is json.Marshal without the escapes for HTML.
func marshal(v any) ([]byte, error) {
	var b bytes.Buffer
	e := json.NewEncoder(&b)
	e.SetEscapeHTML(false)
	err := e.Encode(v)
	return bytes.TrimSuffix(b.Bytes(), []byte("\n")), err
}

// quote returns text as a JSON string.
func quote(text string) []byte {
	b, _ := marshal(text) // every string can be encoded
	return b
}

// member returns the member with a name. A name that differs in case matches only if no member
// has the exact name.
func member(members []rows.Member, name string) (v rows.Value, found bool) {
	for i := len(members) - 1; i >= 0; i-- { // of two members with the same name, the later counts
		switch m := &members[i]; {
		case string(m.Name) == name:
			return m.Value, true
		case strings.EqualFold(string(m.Name), name):
			// The earliest one wins, so that a device cannot replace the hub's deviceId.
			v, found = m.Value, true
		}
	}
	return v, found
}
