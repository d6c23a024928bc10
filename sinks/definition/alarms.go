package definition

import (
	"fmt"
	"net/mail"
	"net/url"
	"slices"
	"strings"
	"unicode"

	"github.com/gemello/gemello/windows/timezone"
)

// maxRecipients is the number of recipients that every mail server must accept (RFC 5321, 4.5.3.1.8).
const maxRecipients = 100

// maxTags is the number of tags that an e-mail can show.
const maxTags = 10

// NoCA is the value of SMTPCA, KafkaCA and KafkaCert that removes the stored certificates.
const NoCA = "none"

// validateAlarms checks the options of alarm sinks and e-mail sinks.
func (s *Sink) validateAlarms() *Error {
	switch {
	case !s.Alarms && len(s.Email) > 0:
		return &Error{"alarms", "an e-mail sink delivers only alarms; set alarms instead of a topic, and name the sink in an alarm rule, which can read any topic"}
	case !s.Alarms && s.ConsoleURL != "":
		return &Error{"console_url", "this option applies only to a sink that delivers alarms; remove it"}
	case !s.Alarms && s.Separate:
		return &Error{"separate", "this option applies only to a sink that delivers alarms; remove it"}
	case s.Alarms && s.Quiet != "":
		return &Error{"quiet", "a sink that delivers alarms has no quiet time, because it would hide that an alarm was cleared; remove the option, and mute the rule if needed"}
	case s.Alarms && len(s.Key) > 0:
		return &Error{"key", "a sink that delivers alarms has no key columns; remove the option"}
	}
	if u, err := url.Parse(s.ConsoleURL); s.ConsoleURL != "" &&
		(err != nil || u.Scheme != "http" && u.Scheme != "https" || u.Host == "" || u.User != nil || strings.ContainsAny(s.ConsoleURL, "?# ") || len(s.ConsoleURL) > 200) {
		return &Error{"console_url", "expected the address at which people open the console, such as https://hub.example.com:8080, with at most 200 bytes"}
	}
	if len(s.Email) == 0 {
		return nil
	}
	if len(s.Email) > maxRecipients {
		return &Error{"email", fmt.Sprintf("the sink has %d recipients, but at most %d are allowed; use a mailing list", len(s.Email), maxRecipients)}
	}
	for _, recipient := range s.Email {
		if !isMailAddress(recipient) {
			return invalid("email", recipient, "an e-mail address in ASCII, such as ops@example.com")
		}
	}
	if s.Sender != "" && !isMailAddress(s.Sender) {
		return invalid("sender", s.Sender, "an e-mail address in ASCII, such as hub@example.com or 'Hub <hub@example.com>'")
	}
	if _, known := timezone.Find(s.TimeZone); s.TimeZone != "" && !known {
		return invalid("time_zone", s.TimeZone, "a time zone such as Europe/Rome, or an offset such as +01:00")
	}
	if len(s.Tags) > maxTags {
		return &Error{"tags", fmt.Sprintf("the sink shows %d tags, but at most %d are allowed", len(s.Tags), maxTags)}
	}
	for _, tag := range s.Tags {
		if slices.Contains(strings.Split(tag, "."), "") || strings.ContainsAny(tag, "$ ") || strings.HasPrefix(tag, "tags.") {
			return invalid("tags", tag, "the name of a tag without 'tags.' in front, such as site or place.room")
		}
	}
	if s.SMTP == "" {
		return &Error{"smtp", "an e-mail sink needs a mail server, such as smtp://USER@mail.example.com:587"}
	}
	return nil
}

// isMailAddress reports whether text is one address, with or without a name, that a mail server
// accepts without quoting or extensions.
func isMailAddress(text string) bool {
	a, err := mail.ParseAddress(text)
	return err == nil && len(text) <= 320 && !strings.ContainsFunc(a.Name, unicode.IsControl) && strings.Count(a.Address, "@") == 1 &&
		!strings.ContainsFunc(a.Address, func(r rune) bool { return r <= ' ' || r > '~' || strings.ContainsRune(`<>()\,;"`, r) })
}

// mailDestination returns the recipients and the mail server. It leaves out the user name, which
// is a token for some services.
func (s *Sink) mailDestination() string {
	const shown = 3
	recipients := strings.Join(s.Email[:min(len(s.Email), shown)], ", ")
	if len(s.Email) > shown {
		recipients += fmt.Sprintf(" and %d more", len(s.Email)-shown)
	}
	u, err := url.Parse(s.SMTP)
	if err != nil || u.Host == "" || strings.Contains(u.Path+u.RawQuery+u.Fragment, "@") {
		return recipients + " via " + hidden
	}
	return recipients + " via " + u.Host
}

// keepMailServer fills the mail server, its CA and its password from the stored definition. The
// password is kept only for the same server and CA, which decide who receives the password.
func (s *Sink) keepMailServer(stored *Sink) {
	if s.SMTP == "" {
		s.SMTP = stored.SMTP
	}
	if s.SMTP != stored.SMTP {
		return
	}
	if s.SMTPCA == "" {
		s.SMTPCA = stored.SMTPCA
	}
	if s.SMTPPassword == "" && s.SMTPCA == stored.SMTPCA {
		s.SMTPPassword = stored.SMTPPassword
	}
}
