package email

import (
	"context"
	"errors"
	"fmt"
	"net"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/wneessen/go-mail/smtp"

	"github.com/gemello/gemello/sinks"
	"github.com/gemello/gemello/sinks/definition"
	"github.com/gemello/gemello/sinks/email/emailtest"
	"github.com/gemello/gemello/sinks/notice"
	"github.com/gemello/gemello/sinks/sinktest"
)

func TestInvalidServersAreRefusedWithoutShowingThePassword(t *testing.T) {
	for _, c := range []struct {
		d    definition.Sink
		want string
	}{
		{definition.Sink{SMTP: "127.0.0.1:25"}, "must have the form"},
		{definition.Sink{SMTP: "smtp://u:" + password + "@127.0.0.1"}, "must have the form"},
		{definition.Sink{SMTP: "smtp://u:p@127.0.0.1"}, "must not contain the password"},
		{definition.Sink{SMTP: "smtp://127.0.0.1:99999"}, "port"},
		{definition.Sink{SMTP: "smtp://u@127.0.0.1"}, "no password"},
		{definition.Sink{SMTP: "smtp://127.0.0.1", SMTPPassword: password}, "no user"},
		{definition.Sink{SMTP: "smtp://u@127.0.0.1", SMTPPassword: password, SMTPPlain: true}, "never sent without TLS"},
		{definition.Sink{SMTP: "smtp://u@127.0.0.1", SMTPPassword: password + "\nx"}, "one line"},
		{definition.Sink{SMTP: "smtps://127.0.0.1", SMTPPlain: true}, "turns TLS off"},
		{definition.Sink{SMTP: "smtp://127.0.0.1", SMTPCA: "ca.pem"}, "@FILE"},
	} {
		_, err := New(c.d, Options{Private: true})
		wantError(t, err, c.want)
	}
}

func TestPlainTextIsOnlyForThisMachineOrOnRequest(t *testing.T) {
	for address, want := range map[string]security{
		"smtp://mail.example.com": startTLS, "smtp://localhost.example.com": startTLS, "smtps://localhost": implicitTLS,
		"smtp://localhost:25": tlsIfOffered, "smtp://[::1]": tlsIfOffered,
	} {
		s, err := newServer(&definition.Sink{SMTP: address}, &Options{Private: true}) // connects to nothing
		if must(t, err); s.security != want {
			t.Errorf("%s has the security %d, want %d", address, s.security, want)
		}
	}
	server := emailtest.Start(t, nil)
	r := newRig(t, definition.Sink{SMTP: "smtp://" + server.Address})
	r.server.security = startTLS
	wantError(t, r.Check(t.Context()), "--smtp-plain")
	r = newRig(t, definition.Sink{SMTP: "smtp://u@" + server.Address, SMTPPassword: password})
	wantError(t, r.Check(t.Context()), "never sent without TLS")
	if i := slices.IndexFunc(server.Commands(), func(c string) bool { return c != "CONNECT" && !strings.HasPrefix(c, "EHLO") }); i >= 0 {
		t.Errorf("the server got %q without TLS", server.Commands()[i])
	}
}

func TestPrivateServersNeedPermission(t *testing.T) {
	server := emailtest.Start(t, nil)
	_, err := New(definition.Sink{SMTP: "smtp://" + server.Address}, Options{})
	wantError(t, err, "routing.private_webhooks")
	_, port, _ := net.SplitHostPort(server.Address)
	s, err := New(definition.Sink{SMTP: "smtp://localhost:" + port, Email: []string{"ops@example.com"}}, Options{})
	must(t, err)
	wantError(t, s.Check(t.Context()), "routing.private_webhooks")
	if len(server.Commands()) > 0 {
		t.Error("the sink connected to a private address")
	}
}

func TestTheCertificateAndThePasswordAreChecked(t *testing.T) {
	server, ca := startSecure(t)
	d := definition.Sink{SMTP: "smtp://hub%40example.com@" + server.Address, SMTPPassword: password}
	wantError(t, newRig(t, d).Check(t.Context()), "--smtp-ca")
	d.SMTPCA = ca
	must(t, newRig(t, d).Check(t.Context()))
	if !slices.Contains(server.Commands(), "MAIL FROM:<hub@example.com>") || len(server.Messages()) > 0 {
		t.Errorf("the check sent %q", server.Commands())
	}
	var credentials string
	server.Reply(func(command string) string {
		if rest, ok := strings.CutPrefix(command, "AUTH PLAIN "); ok {
			credentials = rest
			return "535 wrong: " + password + " " + rest
		}
		return ""
	})
	_, err := newRig(t, d).deliver(t, raised("d1"))
	wantError(t, err, "refused the user or the password: 535")
	if server.Reply(nil); strings.Contains(err.Error(), credentials) {
		t.Errorf("the error shows the encoded password: %v", err)
	}
}

func TestNoReplyLosesAnAlarm(t *testing.T) {
	server := emailtest.Start(t, nil)
	for _, command := range []string{"CONNECT", "MAIL", "RCPT", "DATA", "."} {
		for _, reply := range []string{"421 closing", "451 later", "554 never"} {
			server.Refuse(command, reply)
			delivered, err := newRig(t, definition.Sink{SMTP: "smtp://" + server.Address}).deliver(t, raised("d1"))
			if wantError(t, err, reply); delivered > 0 || errors.Is(err, sinks.ErrRefused) {
				t.Errorf("%s after %s: the sink passes the alarm", reply, command)
			}
		}
	}
}

func TestAServerThatHangsTimesOut(t *testing.T) {
	server := emailtest.Start(t, nil)
	for _, at := range []string{"CONNECT", "."} {
		ctx, cancel := context.WithCancel(t.Context())
		server.Reply(func(command string) string {
			if !strings.HasPrefix(command, at) {
				return ""
			}
			cancel()
			return emailtest.Hang
		})
		_, err := newRig(t, definition.Sink{SMTP: "smtp://" + server.Address}).Test(ctx, sinks.Partition{})
		wantError(t, err, "did not answer in time")
		cancel()
	}
}

func TestOneRecipientDoesNotStopOrRepeatTheOthers(t *testing.T) {
	for _, c := range []struct {
		name, reply string
		recovers    bool
		held        int64 // the delivered offset after the first attempt
		want        string
		warning     string // at the end
	}{
		{"unknown", "550 no such user", false, 1, "[[a@x.org]]", "refuses the recipient b@x.org (550"},
		{"greylisted", "450 try later", true, 0, "[[a@x.org] [b@x.org]]", ""},
		{"full", "452 mailbox full", false, 0, "[[a@x.org]]", "has not reached b@x.org"},
	} {
		t.Run(c.name, func(t *testing.T) {
			server := emailtest.Start(t, nil)
			server.Refuse("RCPT TO:<b@", c.reply)
			r := newRig(t, definition.Sink{SMTP: "smtp://" + server.Address, Email: []string{"a@x.org", "b@x.org", "a@x.org"}})
			delivered, err := r.deliver(t, raised("d1"))
			if must(t, err); delivered != c.held || len(r.Warnings()) != 1 {
				t.Fatalf("delivered %d, with the warnings %q", delivered, r.Warnings())
			}
			if c.recovers {
				server.Reply(nil)
			}
			for range 4 {
				r.now = r.now.Add(10 * time.Minute)
				delivered, err = r.deliver(t)
				must(t, err)
			}
			var got [][]string
			for _, m := range server.Messages() {
				got = append(got, m.To)
			}
			warnings := strings.Join(r.Warnings(), "; ")
			if fmt.Sprint(got) != c.want || delivered != 1 || !strings.Contains(warnings, c.warning) || c.warning == "" && warnings != "" {
				t.Errorf("sent to %v, delivered %d, warnings %q", got, delivered, warnings)
			}
		})
	}
}

func TestAFilteredTextDoesNotBlockLaterAlarms(t *testing.T) {
	server := emailtest.Start(t, nil)
	server.Reply(func(command string) string {
		return map[bool]string{true: "554 spam"}[strings.Contains(command, "cheap-pills")]
	})
	r := newRig(t, definition.Sink{SMTP: "smtp://" + server.Address})
	delivered, err := r.deliver(t, raised("cheap-pills"))
	must(t, err)
	if m := server.Messages(); delivered != 1 || len(m) != 1 || !strings.Contains(m[0].Text, "too-hot: 1 alarm raised") || len(r.Warnings()) != 1 {
		t.Errorf("delivered %d: %q, with the warnings %q", delivered, m, r.Warnings())
	}
}

func TestAnOutageShowsInTheStatusAndEndsWithOneMessage(t *testing.T) {
	if testing.Short() {
		t.Skip("slow: runs in make test-all")
	}
	server, env := emailtest.Start(t, nil), sinktest.NewEnv(t)
	server.Refuse("CONNECT", "421 down")
	s, err := New(definition.Sink{SMTP: "smtp://" + server.Address, Email: []string{"ops@example.com"}}, Options{Private: true})
	must(t, err)
	s.(*sink).notifier.Pace = notice.Pace{}
	muted := raised("muted")
	muted.Muted = true
	env.Commit(t, recordOf(raised("d1"), 0), recordOf(muted, 0), recordOf(raised("d2"), 0), recordOf(muted, 0))
	worker := sinktest.Start(t, env.Options(s))
	worker.Await(t, "a failure with a lag of two alarms", func(s sinks.Status) bool {
		return s.State == sinks.StateRetrying && strings.Contains(s.Cause, "421 down") && s.Lag == 2
	})
	server.Reply(nil)
	if status := worker.AwaitIdle(t); status.Delivered != 2 || status.Skipped != 2 || len(server.Messages()) != 1 {
		t.Errorf("got %d messages, and the status %+v", len(server.Messages()), status)
	}
}

// deadlineConn records its last deadline.
type deadlineConn struct {
	net.Conn
	deadline time.Time
}

func (c *deadlineConn) SetDeadline(at time.Time) error {
	c.deadline = at
	return nil
}

func TestAServerHasTenMinutesToAnswerAMessage(t *testing.T) {
	server, least := emailtest.Start(t, nil), time.Now().Add(10*time.Minute)
	r := newRig(t, definition.Sink{SMTP: "smtp://" + server.Address})
	raw, err := new(net.Dialer).DialContext(t.Context(), "tcp", server.Address)
	must(t, err)
	defer raw.Close()
	conn := &deadlineConn{Conn: raw}
	c, err := smtp.NewClient(conn, "localhost")
	must(t, err)
	_, err = r.server.transact(conn, c, r.sender.Address, r.addresses, []byte("text"))
	must(t, err)
	// A refused message is followed by a brief message in the same call.
	if conn.deadline.Before(least) || r.Limits().Timeout < 2*(sessionTimeout+messageTimeout) {
		t.Errorf("the reply is due at %v, and the worker gives up after %v", conn.deadline, r.Limits().Timeout)
	}
}
