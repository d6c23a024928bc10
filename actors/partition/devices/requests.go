package devices

import (
	"fmt"
	"strconv"
	"strings"
	"time"

	"github.com/gemello/gemello/actors/partition"
	"github.com/gemello/gemello/device"
)

// Control records ask a core for a change. What goes along in their headers is written
// and read here, each pair of functions side by side: the first half runs where the
// request comes in, the second in the core. docs/internals/formats/device-log.md has the headers.

// AuditHeaders say who asks.
func AuditHeaders(a device.Audit) []partition.Header {
	h := make([]partition.Header, 0, 8)
	values := make([]byte, 0, len(a.Actor)+len(a.Credential)+len(a.Address)+len(a.RequestID)+len(a.Fields)) // of all
	for _, f := range [...]struct{ key, value string }{
		{device.HeaderActor, a.Actor}, {device.HeaderCredential, a.Credential},
		{device.HeaderAddress, a.Address}, {device.HeaderAudit, a.RequestID}, {device.HeaderFields, a.Fields},
	} {
		if f.value != "" {
			values = append(values, f.value...)
			h = append(h, partition.Header{Key: f.key, Value: values[len(values)-len(f.value) : len(values) : len(values)]})
		}
	}
	return h
}

// AuditOf returns who asked for a record.
func AuditOf(r *partition.Record) device.Audit {
	return device.Audit{
		Actor: string(r.Header(device.HeaderActor)), Credential: string(r.Header(device.HeaderCredential)),
		Address: string(r.Header(device.HeaderAddress)), RequestID: string(r.Header(device.HeaderAudit)),
	}
}

// ControlHeaders say who asks and whom the record is about, beside its key.
func ControlHeaders(ref device.Ref, a device.Audit) []partition.Header {
	h := AuditHeaders(a)
	if ref.Module != "" {
		h = append(h, text(device.HeaderModule, ref.Module))
	}
	return h
}

// refOf names the entity that a record is about.
func refOf(r *partition.Record) device.Ref {
	return device.Ref{Device: string(r.Key), Module: string(r.Header(device.HeaderModule))}
}

// IfMatch makes a request depend on an etag or version, unless that is empty.
func IfMatch(h []partition.Header, etag string) []partition.Header {
	if etag == "" {
		return h
	}
	return append(h, text(device.HeaderIfMatch, etag))
}

// TwinHeaders are those of a change of tags and desired properties.
func TwinHeaders(c *device.TwinChange) []partition.Header {
	h := IfMatch(ControlHeaders(c.Ref(), c.Audit), c.IfMatch)
	if c.Replace {
		h = append(h, text(device.HeaderReplace, "true"))
	}
	if c.Initial {
		h = append(h, text(device.HeaderInitial, "true"))
	}
	if !c.Since.IsZero() {
		h = append(h, number(device.HeaderSince, c.Since.UnixMilli()))
	}
	if !c.Until.IsZero() {
		h = append(h, number(device.HeaderUntil, c.Until.UnixMilli()))
	}
	return h
}

func twinChangeOf(r *partition.Record) device.TwinChange {
	ref := refOf(r)
	since, until := DatesOf(r)
	return device.TwinChange{
		DeviceID: ref.Device, ModuleID: ref.Module, Body: r.Value,
		IfMatch: string(r.Header(device.HeaderIfMatch)), Replace: string(r.Header(device.HeaderReplace)) == "true",
		Since: since, Until: until, Initial: string(r.Header(device.HeaderInitial)) == "true",
	}
}

// DatesOf returns the period of a backdated change of a twin, or zero times.
func DatesOf(r *partition.Record) (since, until time.Time) {
	return device.ParseDate(string(r.Header(device.HeaderSince))), device.ParseDate(string(r.Header(device.HeaderUntil)))
}

// SessionHeaders say what outlives a connection that begins or has ended: for how many
// seconds, nil for as long as was said before, and that it is a new session.
func SessionHeaders(h []partition.Header, expiry *uint32, clean bool) []partition.Header {
	if expiry != nil {
		h = append(h, number(device.HeaderExpiry, int64(*expiry)))
	}
	if clean {
		h = append(h, text(device.HeaderClean, "true"))
	}
	return h
}

func expiryOf(r *partition.Record) (uint32, error) {
	v := r.Header(device.HeaderExpiry)
	if len(v) == 0 {
		return 0, nil
	}
	n, err := strconv.ParseUint(string(v), 10, 32)
	if err != nil {
		return 0, fmt.Errorf("%w: invalid MQTT session expiry %q", device.ErrArgument, clip(v))
	}
	return uint32(n), nil
}

func isClean(r *partition.Record) bool { return string(r.Header(device.HeaderClean)) == "true" }

// CommandHeaders are those of a command, with the rules of this hub for it.
func CommandHeaders(c *device.NewCommand, rules *device.CommandRules) []partition.Header {
	h := append(ControlHeaders(c.Ref(), c.Audit), number(device.HeaderSize, int64(c.Size)))
	if c.Bag != "" {
		h = append(h, text(device.HeaderBag, c.Bag))
	}
	if c.Ack != device.AckNone {
		h = append(h, text(device.HeaderAck, c.Ack.String()))
	}
	if c.MessageID != "" {
		h = append(h, text(device.HeaderMessageID, c.MessageID))
	}
	if c.Topic != "" {
		h = append(h, text(device.HeaderTopic, c.Topic))
	}
	if !c.Expires.IsZero() {
		h = append(h, number(device.HeaderExpires, c.Expires.UnixMilli()))
	}
	h = appendRule(h, device.HeaderTTL, rules.TTL.Milliseconds(), device.CommandTTL.Milliseconds())
	h = appendRule(h, device.HeaderDeliveries, int64(rules.MaxDeliveries), device.MaxDeliveries)
	return appendRule(h, device.HeaderFeedback, rules.FeedbackTTL.Milliseconds(), device.FeedbackTTL.Milliseconds())
}

// commandOf returns the command that a record holds, without its content.
func commandOf(r *partition.Record) (c device.Command, err error) {
	ack, err := device.ParseAck(string(r.Header(device.HeaderAck)))
	if err != nil {
		return c, err
	}
	size, err := strconv.Atoi(string(r.Header(device.HeaderSize)))
	if err != nil || size < len(r.Value) || size > device.MaxCommandBytes {
		return c, fmt.Errorf("%w: a cloud-to-device message with a body of %d bytes has the invalid size header %q", device.ErrArgument, len(r.Value), clip(r.Header(device.HeaderSize)))
	}
	rules, err := rulesOf(r)
	if err != nil {
		return c, err
	}
	c = device.Command{
		Sequence: r.Offset, MessageID: string(r.Header(device.HeaderMessageID)), Ack: ack, Size: size,
		Expires: r.Arrival.Time().Add(rules.TTL), MaxDeliveries: rules.MaxDeliveries, FeedbackTTL: rules.FeedbackTTL,
	}
	if c.Topic = string(r.Header(device.HeaderTopic)); c.Topic != "" {
		if err := device.CheckTopic(c.Topic); err != nil {
			return c, err
		}
	}
	if v := r.Header(device.HeaderExpires); len(v) > 0 {
		ms, err := strconv.ParseInt(string(v), 10, 64)
		if err != nil {
			return c, fmt.Errorf("%w: invalid cloud-to-device message expiry %q", device.ErrArgument, clip(v))
		}
		c.Expires = time.UnixMilli(ms).UTC()
	}
	return c, nil
}

// appendRule lets a rule of this hub go along in a record, unless it is what the
// cores take for granted.
func appendRule(h []partition.Header, name string, v, usual int64) []partition.Header {
	if v == usual {
		return h
	}
	return append(h, number(name, v))
}

// rulesOf reads the rules of the hub that go along in a record; what it does not
// say is the default.
func rulesOf(r *partition.Record) (device.CommandRules, error) {
	var rules device.CommandRules
	for _, h := range [...]struct {
		name string
		set  func(n int64)
	}{
		{device.HeaderTTL, func(n int64) { rules.TTL = time.Duration(n) * time.Millisecond }},
		{device.HeaderLockTime, func(n int64) { rules.Lock = time.Duration(n) * time.Millisecond }},
		{device.HeaderFeedback, func(n int64) { rules.FeedbackTTL = time.Duration(n) * time.Millisecond }},
		{device.HeaderDeliveries, func(n int64) { rules.MaxDeliveries = int(n) }},
	} {
		v := r.Header(h.name)
		if len(v) == 0 {
			continue
		}
		n, err := strconv.ParseUint(string(v), 10, 32)
		if err != nil || n == 0 {
			return rules, fmt.Errorf("%w: the header %s has the invalid value %q", device.ErrArgument, h.name, clip(v))
		}
		h.set(int64(n))
	}
	if err := rules.Validate(); err != nil {
		return rules, err
	}
	return rules.OrDefaults(), nil
}

// ReceiveHeaders ask for at most so many commands, each under a lock of the hub's time.
func ReceiveHeaders(ref device.Ref, a device.Audit, most int64, lock time.Duration) []partition.Header {
	h := append(ControlHeaders(ref, a), number(device.HeaderMax, most))
	return appendRule(h, device.HeaderLockTime, lock.Milliseconds(), device.CommandLock.Milliseconds())
}

func receiveOf(r *partition.Record) (most int, lock time.Duration, err error) {
	most, err = strconv.Atoi(string(r.Header(device.HeaderMax)))
	if err != nil || most < 1 {
		return 0, 0, fmt.Errorf("%w: invalid maximum number of messages to receive: %q", device.ErrArgument, clip(r.Header(device.HeaderMax)))
	}
	rules, err := rulesOf(r)
	return most, rules.Lock, err
}

// ForReceiver returns the body and the headers of a receive record whose client takes other commands
// than those without an MQTT topic.
func ForReceiver(h []partition.Header, to device.Receiver) (body []byte, _ []partition.Header) {
	for _, topic := range to.Topics {
		body = append(append(body, topic...), 0)
	}
	if to.OnlyTopics {
		h = append(h, text(device.HeaderOnlyTopics, "true"))
	}
	return body, h
}

func receiverOf(r *partition.Record) device.Receiver {
	to := device.Receiver{OnlyTopics: string(r.Header(device.HeaderOnlyTopics)) == "true"}
	if len(r.Value) > 0 {
		to.Topics = strings.SplitN(string(r.Value), "\x00", device.MaxCommands+1)
	}
	return to
}

// SettleHeaders end the delivery of a command or of feedback.
func SettleHeaders(h []partition.Header, lock string, o device.Outcome) []partition.Header {
	return append(h, text(device.HeaderLock, lock), text(device.HeaderOutcome, o.String()))
}

func settlementOf(r *partition.Record) (lock string, o device.Outcome, err error) {
	o, err = device.ParseOutcome(string(r.Header(device.HeaderOutcome)))
	return string(r.Header(device.HeaderLock)), o, err
}

func text(key, value string) partition.Header {
	return partition.Header{Key: key, Value: []byte(value)}
}

func number(key string, v int64) partition.Header {
	return partition.Header{Key: key, Value: strconv.AppendInt(nil, v, 10)}
}
