package email

import (
	"errors"
	"net/textproto"
	"testing"

	"github.com/gemello/gemello/sinks/definition"
	"github.com/gemello/gemello/sinks/email/emailtest"
)

func TestALateRefusalNamesItsCause(t *testing.T) {
	server := emailtest.Start(t, nil)
	for _, c := range [][3]string{
		{".", "554 5.2.252 SendAsDenied", "set --sender"},
		{".", "554 Message rejected: Email address is not verified.", "verify the address"},
		{"RCPT", "553 5.7.1 <a@example.com>: Sender address rejected: not owned by user", "set --sender"},
		{"RCPT", "504 5.5.2 <localhost>: Helo command rejected", "hostnames"},
	} {
		server.Refuse(c[0], c[1])
		_, err := newRig(t, definition.Sink{SMTP: "smtp://" + server.Address}).deliver(t, raised("d1"))
		if wantError(t, err, c[2]); errors.Is(err, errContent) {
			t.Errorf("%s is blamed on the content", c[1])
		}
	}
}

func TestRateLimitsDifferFromOtherTemporaryReplies(t *testing.T) {
	for reply, want := range map[textproto.Error]bool{
		{Code: 454, Msg: "Throttling failure"}: true, {Code: 421, Msg: "4.7.0 later"}: true, {Code: 451, Msg: "4.3.0 later"}: false,
	} {
		if isThrottled(&reply) != want {
			t.Errorf("%v: want %t", reply, want)
		}
	}
}
