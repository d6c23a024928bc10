package email

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"net/mail"
	"net/netip"
	"slices"
	"strings"
	"time"

	"github.com/gemello/gemello/device/alarm"
	"github.com/gemello/gemello/internal/sockets"
	"github.com/gemello/gemello/sinks"
	"github.com/gemello/gemello/sinks/definition"
	"github.com/gemello/gemello/sinks/notice"
)

// refusalPause is the pause after a permanent refusal or a rate limit. Neither ends soon, and many
// servers lock an account after a quick series of wrong passwords.
const refusalPause = time.Minute

// lookUpTimeout is how long an e-mail waits for labels. An alarm with only an ID is better than a late alarm.
const lookUpTimeout = 2 * time.Second

// Options are what an e-mail sink needs of its node.
type Options struct {
	Hub      string // the hub's name
	Hostname string // the hub's first host name
	Console  string // the address of the console, unless the definition has one; empty: no links
	Private  bool   // the server may have a loopback or private address

	// Devices describes the devices that it finds before ctx ends, with the given tags. Condition returns the
	// condition of a rule, or "". If they are nil, the e-mails lack those details.
	Devices   func(ctx context.Context, ids, tags []string) map[string]alarm.Device
	Condition func(rule string) string

	Inquire notice.Inquirer  // see notice.Notifier
	Now     func() time.Time // nil: time.Now
	Logger  *slog.Logger     // nil: nothing is logged
	// Network leads to the mail server; nil is the machine's.
	Network sockets.Network
}

type sink struct {
	hub        string
	server     *server
	sender     *mail.Address
	recipients []*mail.Address
	addresses  []string // of the recipients
	notifier   *notice.Notifier
	problems   problems
	details    func(context.Context, *notice.Notice) notice.Details
}

// New returns the sink of a valid definition whose secrets are in clear. It does no I/O.
func New(d definition.Sink, o Options) (sinks.Sink, error) {
	if o.Now == nil {
		o.Now = time.Now
	}
	s := &sink{hub: o.Hub, problems: problems{logger: cmp.Or(o.Logger, slog.New(slog.DiscardHandler)), now: o.Now}}
	s.notifier = &notice.Notifier{Send: s.send, Inquire: o.Inquire, Pace: notice.ForPeople(), Console: cmp.Or(d.ConsoleURL, o.Console), Now: o.Now}
	s.details = func(ctx context.Context, n *notice.Notice) notice.Details { return o.lookUp(ctx, &d, n) }
	var err error
	if s.server, err = newServer(&d, &o); err != nil {
		return nil, err
	}
	for _, text := range d.Email {
		recipient, err := mail.ParseAddress(text)
		if err != nil {
			return nil, fmt.Errorf("email: cannot parse the address %.70q: %w", text, err)
		}
		if !slices.Contains(s.addresses, recipient.Address) {
			s.recipients, s.addresses = append(s.recipients, recipient), append(s.addresses, recipient.Address)
		}
	}
	if d.Sender == "" {
		s.sender = defaultSender(s.server.user, o.Hostname)
	} else if s.sender, err = mail.ParseAddress(d.Sender); err != nil {
		return nil, fmt.Errorf("sender: cannot parse the address %.70q: %w", d.Sender, err)
	}
	return s, nil
}

// lookUp returns the details for a notice, as they are now.
func (o *Options) lookUp(ctx context.Context, d *definition.Sink, n *notice.Notice) notice.Details {
	details := notice.Details{Zone: d.TimeZone, Conditions: map[string]string{}}
	if n.Test || o.Devices == nil || o.Condition == nil {
		return details
	}
	ids, rules := n.Subjects()
	for _, rule := range slices.Compact(slices.Sorted(slices.Values(rules))) {
		details.Conditions[rule] = o.Condition(rule)
	}
	ctx, cancel := context.WithTimeout(ctx, lookUpTimeout)
	defer cancel()
	details.Devices = o.Devices(ctx, ids, d.Tags)
	return details
}

// defaultSender prefers the user's address, because most services let a user send only as itself.
func defaultSender(user, hostname string) *mail.Address {
	if a, err := mail.ParseAddress(user); err == nil && a.Address == user {
		return &mail.Address{Name: "gemello", Address: user}
	}
	if _, err := netip.ParseAddr(hostname); err == nil || hostname == "" {
		hostname = "localhost"
	}
	return &mail.Address{Name: "gemello", Address: "gemello@" + hostname}
}

func (s *sink) Limits() sinks.Limits { return s.notifier.Limits() }

func (s *sink) Open(_ context.Context, p sinks.Partition) (sinks.Writer, error) {
	return s.notifier.Open(p), nil
}

func (*sink) Close() {}

// Warnings implements sinks.Warner.
func (s *sink) Warnings() []string {
	warnings := s.problems.warnings()
	if since := s.server.unansweredSince.Load(); since != nil && time.Since(*since) > sessionTimeout {
		warnings = append(warnings, "the mail server has not confirmed the message of "+since.UTC().Format(time.RFC3339)+" yet; later alarms wait for up to 10 minutes")
	}
	return warnings
}

// Test implements sinks.Tester.
func (s *sink) Test(ctx context.Context, p sinks.Partition) (string, error) {
	return s.notifier.Test(ctx, p)
}

// Check signs in and names the sender and the recipients, but sends no message.
func (s *sink) Check(ctx context.Context) error {
	out, later, err := s.offer(ctx, s.addresses, nil)
	if err == nil && len(out.accepted)+len(later) == 0 {
		return s.noRecipient(out, later)
	}
	return err
}

// send delivers a notice to all recipients that the server accepts.
func (s *sink) send(ctx context.Context, p *sinks.Partition, n *notice.Notice) (notice.Receipt, error) {
	n.Details = s.details(ctx, n)
	receipt, err := s.sendAs(ctx, p, n, false)
	if errors.Is(err, errContent) && !n.Test {
		// A spam filter may dislike a device's text, which must not block all later alarms. If the
		// server refuses the brief message too, the cause is not the content, and the sink waits.
		refusal := err
		if receipt, err = s.sendAs(ctx, p, n, true); err == nil {
			s.problems.noteLoss(refusal.Error() + "; the sink sent a message without the details instead")
		}
	}
	if isPermanent(err) || isThrottled(err) {
		err = sinks.RetryAfter(err, refusalPause)
	}
	return receipt, err
}

func (s *sink) sendAs(ctx context.Context, p *sinks.Partition, n *notice.Notice, brief bool) (receipt notice.Receipt, err error) {
	message, err := s.compose(p, n, brief)
	if err != nil {
		return receipt, err
	}
	out, later, err := s.offer(ctx, s.addresses, message)
	switch {
	case err != nil:
		return receipt, err
	case len(out.accepted) == 0:
		return receipt, s.noRecipient(out, later)
	case len(later) > 0:
		receipt.Rest = &remainder{s, message, later}
	}
	receipt.Answer = out.answer
	return receipt, nil
}

// offer sends a message, notes the replies for its recipients, and returns the recipients that the
// server has refused only for now.
func (s *sink) offer(ctx context.Context, to []string, message []byte) (out outcome, later []string, err error) {
	if out, err = s.server.send(ctx, s.sender.Address, to, message); err != nil {
		return out, nil, err
	}
	for _, recipient := range to {
		switch reply := out.refused[recipient]; {
		case reply == nil:
			s.problems.noteRecipient(recipient, "")
		case isPermanent(reply):
			s.problems.noteRecipient(recipient, fmt.Sprintf("the mail server refuses the recipient %s (%s); correct or remove the address", recipient, s.server.quoteError(reply)))
		default:
			later = append(later, recipient)
			s.problems.noteRecipient(recipient, fmt.Sprintf("the mail server does not accept the recipient %s for now (%s)", recipient, s.server.quoteError(reply)))
		}
	}
	return out, later, nil
}

// noRecipient returns the error for a message that nobody gets. It is temporary if any refusal is.
func (s *sink) noRecipient(out outcome, later []string) error {
	if len(later) > 0 {
		return s.server.failed("accepted no recipient", out.refused[later[0]], "")
	}
	return s.server.failed("refused all recipients", out.refused[s.addresses[0]], "check --email, and whether the server needs a user")
}

// remainder is a message with the recipients that the server has refused for now.
type remainder struct {
	sink    *sink
	message []byte
	to      []string
}

func (r *remainder) Send(ctx context.Context) bool {
	if _, later, err := r.sink.offer(ctx, r.to, r.message); err == nil {
		r.to = later
	}
	return len(r.to) == 0
}

func (r *remainder) Abandon() {
	r.sink.problems.noteLoss(fmt.Sprintf("an e-mail has not reached %.300s, because the mail server kept putting it off", strings.Join(r.to, ", ")))
}
