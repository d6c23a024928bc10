package webhook

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"maps"
	"net/http"
	"net/url"
	"strings"
	"time"
	"unicode"

	"github.com/gemello/gemello/internal/sockets"
	"github.com/gemello/gemello/persistence/eventlog"
	"github.com/gemello/gemello/sinks"
	"github.com/gemello/gemello/sinks/definition"
	"github.com/gemello/gemello/sinks/notice"
	"github.com/gemello/gemello/sinks/rows"
	"github.com/gemello/gemello/sinks/template"
)

// SinkOptions are what a webhook sink needs of its node.
type SinkOptions struct {
	Private bool            // see Options
	TLS     *tls.Config     // nil: the system's roots
	Network sockets.Network // nil: the machine's

	// Log and Appender keep the quiet times in a topic of the hub with the name Hub. Only a sink
	// with a quiet time uses them.
	Log      *eventlog.Log
	Appender *eventlog.Appender
	Hub      string

	// Columns returns the names of all columns that the topic's rows can have, or nil if they are
	// not known. Columns may be nil.
	Columns func() []string

	Console string          // the address of the console, unless the definition has one; empty: alarms have no links
	Inquire notice.Inquirer // see notice.Notifier

	Now func() time.Time // nil: time.Now
}

// sink posts each row in a request of its own. Standard Webhooks identifies a request by one ID,
// which must be the same when the request is repeated. A batch could not keep its ID, because a
// worker may cut the batches differently after a restart. Only a burst of alarms shares a request
// (see alarms.go).
type sink struct {
	address       string
	url           *url.URL
	authorization string
	signer        signer
	header        http.Header
	secrets       []string       // the signing keys and the headers' values, which a receiver may repeat
	template      *template.Body // nil: the row is posted in an envelope
	placeholders  *placeholderCheck
	quiet         *quiet // nil: every row is posted
	alarms        bool   // the notifier writes the rows
	notifier      *notice.Notifier
	poster        *Poster
	now           func() time.Time
}

// NewSink returns the sink of a definition whose secrets are in clear. It does no I/O.
func NewSink(d definition.Sink, o SinkOptions) (sinks.Sink, error) {
	if o.Now == nil {
		o.Now = time.Now
	}
	if err := CheckURL(d.Webhook, o.Private); err != nil {
		return nil, fmt.Errorf("the webhook's %w", err)
	}
	if strings.ContainsFunc(d.Authorization, unicode.IsControl) {
		return nil, errors.New("the authorization value must be one line without control characters")
	}
	s := &sink{address: d.Webhook, authorization: d.Authorization, now: o.Now}
	s.url, _ = url.Parse(d.Webhook) // CheckURL has parsed it
	var err error
	if s.signer, err = parseSecrets(d.Secret); err != nil {
		return nil, err
	}
	if s.header, err = parseHeaders(d.Headers); err != nil {
		return nil, err
	}
	if value := s.header.Get("Authorization"); value != "" {
		if s.authorization != "" {
			return nil, errors.New("both the headers and the authorization value set the Authorization header; remove Authorization from the headers, or add --authorization none")
		}
		s.authorization = value
	}
	s.secrets = append(strings.Fields(d.Secret), headerSecrets(s.header)...)
	if d.Template != "" {
		if s.template, err = TemplateOf(&d); err != nil {
			return nil, err
		}
		if s.header.Get("Content-Type") == "" && !s.template.IsJSON() {
			s.header.Set("Content-Type", "text/plain; charset=utf-8")
		}
	}
	s.placeholders = newPlaceholderCheck(&d, s.template, o.Columns)
	if d.Quiet != "" {
		if s.quiet, err = newQuiet(d.Quiet, d.Key, o); err != nil {
			return nil, err
		}
	}
	s.alarms, s.notifier = d.Alarms, s.newNotifier(&d, &o)
	s.poster = New(Options{Private: o.Private, TLS: o.TLS, Network: o.Network})
	return s, nil
}

// TemplateOf parses the template of a definition.
func TemplateOf(d *definition.Sink) (*template.Body, error) {
	header, _ := parseHeaders(d.Headers) // NewSink reports wrong headers
	t, err := parseTemplate(d.Template, header.Get("Content-Type"))
	for _, name := range alarmPlaceholders {
		if err == nil && !d.Alarms && t.Uses(name) {
			return nil, fmt.Errorf("the template's placeholder {{%s}} works only in a sink with --alarms", name)
		}
	}
	return t, err
}

// parseTemplate parses the template of a post with a content type, which may be empty.
func parseTemplate(text, contentType string) (*template.Body, error) {
	t, err := template.ParseBody(text, contentType, append([]string{"$id"}, alarmPlaceholders...)...)
	if errors.Is(err, template.ErrNotJSON) {
		return nil, fmt.Errorf("%w; for other text, add Content-Type: text/plain to the headers", err)
	}
	return t, err
}

func (s *sink) Limits() sinks.Limits {
	if s.alarms {
		return s.notifier.Limits()
	}
	return sinks.Limits{Records: 1, Concurrency: maxConnections}
}

// Check only connects, because any request could raise an alert at the receiver.
func (s *sink) Check(ctx context.Context) error {
	if err := s.poster.connect(ctx, s.url); err != nil || s.quiet == nil {
		return err
	}
	return s.quiet.journal.ensureTopic(ctx)
}

func (s *sink) Open(_ context.Context, p sinks.Partition) (sinks.Writer, error) {
	if s.alarms {
		return s.notifier.Open(p), nil
	}
	return &writer{sink: s, partition: p}, nil
}

func (s *sink) Close() {
	s.poster.Close()
	if s.quiet != nil {
		s.quiet.journal.close()
	}
}

// Warnings implements sinks.Warner.
func (s *sink) Warnings() []string {
	all := s.placeholders.warnings()
	if s.quiet != nil {
		all = append(all, s.quiet.warnings()...)
	}
	return all
}

type writer struct {
	sink      *sink
	partition sinks.Partition
}

func (w *writer) Close() {}

// Write posts the batch's record. The sink's Limits allow only one.
func (w *writer) Write(ctx context.Context, b sinks.Batch) error {
	if len(b.Records) == 0 {
		return nil
	}
	if sinks.IsRepaired(b.Records[0]) {
		w.partition.Skip(b.Records[0])
		return nil
	}
	a := newAlert(new(rows.Scanner), &w.partition, b.Records[0])
	if w.sink.quiet == nil {
		return w.sink.post(ctx, a)
	}
	posted, err := w.sink.quiet.pass(ctx, w.partition.SinkID, a, func() error { return w.sink.post(ctx, a) })
	if err == nil && !posted {
		w.partition.Skip(a.Record)
	}
	return err
}

func (s *sink) post(ctx context.Context, a *alert) error {
	body, err := s.body(a)
	if err != nil {
		return sinks.Refused(err)
	}
	s.placeholders.Observe(a.Row)
	_, err = s.postBody(ctx, a.id, body)
	return err
}

// postBody signs and posts a body, and returns the receiver's status.
func (s *sink) postBody(ctx context.Context, id string, body []byte) (status string, err error) {
	header := s.signer.headers(id, s.now(), body)
	maps.Copy(header, s.header)
	r, err := s.poster.send(ctx, s.address, s.authorization, header, body, s.secrets...)
	switch {
	case err == nil:
		return r.text, nil
	case errors.Is(err, ErrRefused):
		return "", sinks.Refused(err)
	}
	return "", sinks.RetryAfter(fmt.Errorf("cannot post to the webhook at %s: %w", s.url.Host, err), r.retryAfter)
}

func (s *sink) body(a *alert) ([]byte, error) {
	if s.template != nil {
		return s.template.Render(a.Row)
	}
	return a.envelope()
}
