package webhook

import (
	"crypto/sha256"
	"encoding/base64"
	"encoding/json"
	"fmt"
	"unicode/utf8"

	"github.com/gemello/gemello/internal/plainjson"
	"github.com/gemello/gemello/sinks"
	"github.com/gemello/gemello/sinks/notice"
	"github.com/gemello/gemello/sinks/rows"
	"github.com/gemello/gemello/sinks/template"
)

// alert is a record as a sink posts it.
type alert struct {
	*template.Row
	id      string
	sink    string
	retried bool // the record is a dead letter

	notice *notice.Notice // nil unless the post is about alarms
	brief  bool           // {{$text}} leaves out the details
}

func newAlert(scanner *rows.Scanner, p *sinks.Partition, r *sinks.Record) *alert {
	a := &alert{Row: template.NewRow(scanner, r), id: messageID(p, r), sink: p.Sink, retried: p.Retry}
	a.Special = a.special
	return a
}

// messageID returns the webhook-id of a record. It depends only on the sink, the record and the record's
// place in the log, so every node computes the same ID for every attempt.
func messageID(p *sinks.Partition, r *sinks.Record) string {
	text := fmt.Appendf(nil, "%s\n%s\n%x\n%d\n%d", p.HubID, p.SinkID, p.TopicID, p.Number, r.Offset)
	if fingerprint := p.Fingerprint(r); fingerprint != "" {
		text = append(text, "\n"+fingerprint...)
	}
	sum := sha256.Sum256(text)
	return fmt.Sprintf("msg_%x", sum[:16])
}

// envelope returns the body of a post that has no template.
func (a *alert) envelope() ([]byte, error) {
	r := a.Record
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
	}{Type: "gemello.row", ID: a.id, Timestamp: a.Timestamp(), Sink: a.sink, Topic: r.Topic, Partition: r.Partition, Offset: r.Offset, Data: a.JSON()}
	if utf8.Valid(r.Key) {
		body.Key = string(r.Key)
	}
	if n := a.notice; n != nil {
		body.Subject, body.Link, body.Test = n.Subject(), n.Link(), n.Test
	}
	if body.Data == nil {
		body.DataBase64 = base64.StdEncoding.EncodeToString(r.Value)
	}
	return plainjson.Marshal(&body)
}
