package webhook

import (
	"cmp"
	"context"
	"crypto/sha256"
	"encoding/json"
	"errors"
	"fmt"
	"math"
	"reflect"
	"strings"

	"github.com/gemello/gemello/device/alarm"
	"github.com/gemello/gemello/internal/plainjson"
	"github.com/gemello/gemello/sinks"
	"github.com/gemello/gemello/sinks/definition"
	"github.com/gemello/gemello/sinks/notice"
	"github.com/gemello/gemello/sinks/rows"
	"github.com/gemello/gemello/sinks/template"
)

const (
	// maxSingly is the number of alarms that change together up to which each gets its own post.
	maxSingly = 10
)

// newNotifier returns the notifier of a sink. A sink without alarms uses it only for a test.
//
// A body without a template goes to a program, which gets every event. A template makes a message
// for people, who get a summary of a burst.
func (s *sink) newNotifier(d *definition.Sink, o *SinkOptions) *notice.Notifier {
	n := &notice.Notifier{Send: s.postNotice, Inquire: o.Inquire, Singly: maxSingly, Console: cmp.Or(d.ConsoleURL, o.Console), Now: o.Now}
	switch {
	case d.Separate:
		n.KeepAll, n.Singly = true, math.MaxInt
	case s.template == nil:
		n.KeepAll, n.Pace = true, notice.ForPrograms()
	case s.template.Uses("$text"):
		n.Pace, n.Singly = notice.ForPeople(), 1
	default:
		n.Pace = notice.ForPeople()
	}
	return n
}

// Test implements sinks.Tester.
func (s *sink) Test(ctx context.Context, p sinks.Partition) (string, error) {
	return s.notifier.Test(ctx, p)
}

// postNotice posts one event like a row, and several events as a list or a summary.
func (s *sink) postNotice(ctx context.Context, p *sinks.Partition, n *notice.Notice) (receipt notice.Receipt, err error) {
	record := n.Events[0].Record
	if n.Total > 1 && s.template != nil {
		if record, err = summaryRow(n); err != nil {
			return receipt, err
		}
	}
	a := newAlert(new(rows.Scanner), p, record)
	if a.notice = n; n.Total > 1 {
		// The ID covers the range, because a repeated post can have more events.
		sum := sha256.Sum256(fmt.Appendf(nil, "%s\n%d%s", messageID(p, n.Events[0].Record), n.Last.Record.Offset, p.Fingerprint(n.Last.Record)))
		a.id = fmt.Sprintf("msg_%x", sum[:16])
	}
	var body []byte
	if n.Total > 1 && s.template == nil {
		body, err = listEnvelope(p, a)
	} else {
		body, err = s.body(a)
	}
	if err != nil {
		return receipt, sinks.Refused(err)
	}
	receipt.Answer, err = s.postBody(ctx, a.id, body)
	indivisible := n.Total == 1 || n.Total > len(n.Events)
	if errors.Is(err, ErrRefused) && indivisible && !n.Test && s.template != nil && s.template.Uses("$text") {
		// A device's text must neither hide its alarm nor block later alarms.
		a.brief = true
		if body, err = s.body(a); err == nil {
			receipt.Answer, err = s.postBody(ctx, a.id, body)
		}
	}
	return receipt, err
}

// summaryRow returns the row that a template reads for several events. It is the most urgent event,
// with a key that tells how many others there are.
func summaryRow(n *notice.Notice) (*sinks.Record, error) {
	e := n.MostUrgent()
	more := fmt.Sprintf(" and %d more", n.Total-1)
	if e.Key += more; e.DeviceID != nil {
		e.DeviceID = new(*e.DeviceID + more)
	}
	record := *e.Record
	var err error
	record.Value, err = plainjson.Marshal(&e.Event)
	return &record, err
}

// listEnvelope returns the body of a post that has several events and no template.
func listEnvelope(p *sinks.Partition, a *alert) ([]byte, error) {
	type item struct {
		ID     string          `json:"id"`
		Offset int64           `json:"offset"`
		Link   string          `json:"link,omitempty"`
		Data   json.RawMessage `json:"data"`
	}
	n := a.notice
	items := make([]item, len(n.Events))
	for i := range n.Events {
		r := n.Events[i].Record
		items[i] = item{messageID(p, r), r.Offset, n.LinkTo(&n.Events[i]), r.Value}
	}
	return plainjson.Marshal(struct {
		Type      string `json:"type"`
		ID        string `json:"id"`
		Timestamp string `json:"timestamp"`
		Sink      string `json:"sink"`
		Topic     string `json:"topic"`
		Subject   string `json:"subject"`
		Link      string `json:"link,omitempty"`
		Rows      []item `json:"rows"`
	}{"gemello.rows", a.id, a.Timestamp(), a.sink, a.Record.Topic, n.Subject(), n.Link(), items})
}

// alarmColumns returns the names of the members of an alarm event.
func alarmColumns() (names []string) {
	for field := range reflect.TypeFor[alarm.Event]().Fields() {
		name, _, _ := strings.Cut(field.Tag.Get("json"), ",")
		names = append(names, name)
	}
	return names
}

// alarmPlaceholders are the placeholders that only alarm sinks have.
var alarmPlaceholders = []string{"$subject", "$text", "$link", "$count"}

// special returns the value of {{$id}} or of one of alarmPlaceholders.
func (a *alert) special(name string) rows.Value {
	switch name {
	case "$subject":
		return template.Text(defuse(a.notice.Subject()))
	case "$link":
		return template.Text(a.notice.Link())
	case "$count":
		return template.ValueOf(fmt.Append(nil, a.notice.Total))
	case "$text":
		if a.brief {
			return template.Text(a.notice.Headline() + "\n\n" + a.notice.ListLink())
		}
		return template.Text(chatText(a.notice))
	}
	return template.Text(a.id)
}
