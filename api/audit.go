package api

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/gemello/gemello/api/access"
	"github.com/gemello/gemello/api/rest"
	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/device/campaign"
	"github.com/gemello/gemello/device/enrollment"
)

// auditLine is one control record as the audit trail shows it; bodies stay
// behind, but for those of settings and certificates, which hold no secret. A write of typed fields shows their values.
type auditLine struct {
	Time       time.Time       `json:"time"`
	Kind       string          `json:"kind"`
	Object     string          `json:"object"` // device id, name of a setting, or path of an enrollment or registration
	Module     string          `json:"module,omitempty"`
	Actor      string          `json:"actor"`
	Credential string          `json:"credential"`
	Address    string          `json:"address"`
	RequestID  string          `json:"requestId"`
	Partition  int32           `json:"partition"`
	Offset     int64           `json:"offset"`
	Detail     json.RawMessage `json:"detail,omitempty"`
	*requestOutcome
}

// auditOf reads a record of the device log; ok is false for telemetry and for the
// beginnings of histories, which change nothing.
func auditOf(r *TopicRecord) (l auditLine, ok bool) {
	l = auditLine{Time: r.Timestamp.UTC(), Object: strings.TrimPrefix(string(r.Key), "/"), Partition: r.Partition, Offset: r.Offset}
	var id, action string
	for _, h := range r.Headers {
		switch v := string(h.Value); h.Key {
		case device.HeaderKind:
			l.Kind = v
		case device.HeaderModule:
			l.Module = v
		case device.HeaderActor:
			l.Actor = v
		case device.HeaderCredential:
			l.Credential = v
		case device.HeaderAddress:
			l.Address = v
		case device.HeaderAudit:
			l.RequestID = v
		case enrollment.HeaderID:
			id = v
		case device.HeaderAction:
			action = v
		case device.HeaderFields:
			l.Detail = fieldsDetail(h.Value)
		}
	}
	switch l.Kind {
	case device.KindTwin:
		if dates := datesOf(r); !dates.Since.IsZero() {
			l.Detail = rest.Marshal(dates)
		}
	case device.KindSetting:
		if json.Valid(r.Value) {
			l.Detail = slices.Clone(r.Value)
		}
	case device.KindCertificate:
		l.Detail = certificateDetail(l.Object, r.Value)
	case campaign.KindCampaign:
		l.Detail = rest.Marshal(map[string]string{"action": action, "object": l.Object})
	case enrollment.KindEnrollment, enrollment.KindRegistration:
		l.Object = l.Kind + "s/" + id // the record's key also has a number that selects the partition
		l.Detail = rest.Marshal(map[string]string{"action": action, "object": l.Object})
	}
	return l, l.Kind != "" && l.Kind != device.KindTelemetry && l.Kind != device.KindRestored && l.Kind != device.KindBatch && l.Kind != device.KindReread
}

// fieldsDetail returns the detail of a record that sets or withdraws typed fields.
func fieldsDetail(header []byte) json.RawMessage {
	var change device.FieldChange
	if json.Unmarshal(header, &change) != nil {
		return nil
	}
	detail := struct {
		Action string                     `json:"action"`
		Fields map[string]json.RawMessage `json:"fields"`
		Sensor string                     `json:"sensor,omitempty"`
	}{Action: "set", Fields: map[string]json.RawMessage{}}
	if change.Withdraw {
		detail.Action = "withdraw"
	}
	for _, w := range change.Fields {
		detail.Fields[w.Field], detail.Sensor = device.Abridged(w.Value), w.Sensor
	}
	return rest.Marshal(detail)
}

// Bounds of one page of the audit trail.
const (
	auditWindow  = 24 * time.Hour // how far back it goes when the request does not say
	auditLimit   = 1000           // lines, when the request does not say
	maxAuditPage = 10_000         // lines
	maxAuditRead = 1_000_000      // records of the device log, most of which are telemetry
)

// auditRequest is what a page is asked for.
type auditRequest struct {
	device, actor string
	since         time.Time       // zero: from the oldest record on
	after         map[int32]int64 // by partition: where the page before ended
	limit         int             // lines
}

func (a *Admin) auditRequest(c *rest.Call) (r auditRequest, err error) {
	q := c.R.URL.Query()
	r = auditRequest{device: q.Get("device"), actor: q.Get("actor"), limit: auditLimit}
	switch v := q.Get("since"); v {
	case "":
		r.since = a.Now().Add(-auditWindow)
	case "start":
	default:
		if r.since, err = time.Parse(time.RFC3339Nano, v); err != nil {
			return r, fmt.Errorf(`%w: since must be "start" or a time such as 2026-01-02T03:04:05Z, not %.40q`, device.ErrArgument, v)
		}
	}
	if v := q.Get("limit"); v != "" {
		if r.limit, err = strconv.Atoi(v); err != nil || r.limit < 1 || r.limit > maxAuditPage {
			return r, fmt.Errorf("%w: the parameter 'limit' must be a number from 1 to %d, not %.20q", device.ErrArgument, maxAuditPage, v)
		}
	}
	positions, err := device.ParsePositions(q.Get("after"))
	r.after = make(map[int32]int64, len(positions))
	for _, p := range positions {
		r.after[p.Partition] = p.Next
	}
	return r, err
}

func (r *auditRequest) wants(l *auditLine) bool {
	isOfDevice := r.device == "" || l.device() == r.device
	return isOfDevice && matchesActor(l.Actor, r.actor) && !l.Time.Before(r.since)
}

// device returns the ID of the device that a line is about. Of the settings, only the edits of a history have one.
func (l *auditLine) device() string {
	if l.Kind != device.KindSetting {
		return l.Object
	}

	for _, prefix := range []string{device.SettingHistoryCorrected, device.SettingHistoryDeleted} {
		if name, found := strings.CutPrefix(l.Object, prefix); found {
			id, _, _ := strings.Cut(name, "/")
			return id
		}
	}
	return ""
}

// next is the last line of a page that is not the last: how to ask for the next.
func (r *auditRequest) next() []byte {
	since := "start"
	if !r.since.IsZero() {
		since = r.since.UTC().Format(time.RFC3339Nano)
	}
	return rest.Marshal(struct {
		Next  string `json:"next"`
		Since string `json:"since"`
	}{positionsText(r.after), since})
}

// positionsText is what device.ParsePositions reads.
func positionsText(at map[int32]int64) string {
	parts := make([]string, 0, len(at))
	for _, p := range slices.Sorted(maps.Keys(at)) {
		parts = append(parts, fmt.Sprintf("%d:%d", p, at[p]))
	}
	return strings.Join(parts, ",")
}

// auditTrail answers with a page of the control records of the device log, in the order of time.
func (a *Admin) auditTrail(ctx context.Context, c *rest.Call) error {
	q, err := a.auditRequest(c)
	if err != nil {
		return err
	}
	place, err := take(ctx, a.pools.readers)
	if err != nil {
		return err
	}
	defer place.Release()
	ctx, cancel := a.Endless(c) // the search may take longer than a call
	defer cancel()
	w := newLineWriter(c)
	lines, more, err := a.auditPage(ctx, &q)
	if ctx.Err() != nil {
		return w.close(access.Revoked(c))
	}
	for i := 0; i < len(lines) && err == nil; i++ {
		err = w.line(rest.Marshal(lines[i]))
	}
	if more && err == nil {
		err = w.line(q.next())
	}
	return w.close(err)
}

// auditPage returns the lines of a page with their outcomes, and advances q.after. more reports whether
// another page may follow.
func (a *Admin) auditPage(ctx context.Context, q *auditRequest) (lines []auditLine, more bool, err error) {
	read, outcomes := 0, openOutcomes{}
	request := TailRequest{Topic: a.o.AuditTopic, Partition: -1, FromStart: true, Since: q.since, From: maps.Clone(q.after), ByTime: true}
	err = a.o.Topics.Tail(ctx, request, func(r *TopicRecord) error {
		read++
		q.after[r.Partition] = r.Offset + 1
		if l, ok := auditOf(r); ok && q.wants(&l) {
			l.requestOutcome = outcomes.add(r)
			lines = appendAuditLine(lines, l)
		}
		if len(lines) >= q.limit || read >= maxAuditRead {
			return errEnough
		}
		return nil
	})
	if more = errors.Is(err, errEnough); err != nil && !more {
		return nil, false, err
	}
	outcomes.resolve(ctx, a.o.Verdicts)
	return lines, more, nil
}

// appendAuditLine adds a line to a page. The record of a setting's failure instead corrects the outcome
// of the change that it repeats, if the page has that change.
func appendAuditLine(lines []auditLine, l auditLine) []auditLine {
	if l.Kind == device.KindSetting && l.Outcome == "unknown" {
		for i, earlier := range slices.Backward(lines) {
			if earlier.RequestID == l.RequestID && earlier.Actor == l.Actor && earlier.Object == l.Object && slices.Equal(earlier.Detail, l.Detail) {
				lines[i].requestOutcome = l.requestOutcome
				return lines
			}
		}
	}
	return append(lines, l)
}

// matchesActor reports whether a filter selects an actor. An empty filter selects every actor. A person
// from single sign-on is recorded as sso:NAME:ID, and the filter can leave out the ID.
func matchesActor(actor, filter string) bool {
	return filter == "" || actor == filter || strings.HasPrefix(filter, "sso:") && strings.HasPrefix(actor, filter+":")
}
