package pki

import (
	"crypto/tls"
	"io"
	"sync"
	"testing"
	"time"

	"github.com/gemello/gemello/internal/pki/pkitest"
)

func TestTicketKeysRotate(t *testing.T) {
	var self *pkitest.Signer
	certificate, today := self.Sign(t, "hub", false).Shown(), time.Now()
	now := today
	server := &tls.Config{Certificates: []tls.Certificate{*certificate}}
	ShareTickets(server, func(day int64) [32]byte { return [32]byte{byte(day)} }, func() time.Time { return now })
	l, err := tls.Listen("tcp", "127.0.0.1:0", server)
	if err != nil {
		t.Fatal(err)
	}
	defer l.Close()
	resumes := func(client *tls.Config) bool {
		var served sync.WaitGroup
		served.Go(func() {
			if c, err := l.Accept(); err == nil {
				_ = c.(*tls.Conn).Handshake() // the client reports a failure
				c.Close()
			}
		})
		c, err := tls.Dial("tcp", l.Addr().String(), client)
		if err != nil {
			t.Fatal(err)
		}
		defer c.Close()
		served.Wait()
		if _, err := io.ReadAll(c); err != nil {
			t.Fatal(err)
		}
		return c.ConnectionState().DidResume
	}
	for _, version := range []uint16{tls.VersionTLS12, tls.VersionTLS13} {
		for days, want := range map[time.Duration]bool{-2: false, -1: true, 0: true, 7: true, 8: false} {
			client := &tls.Config{InsecureSkipVerify: true, MaxVersion: version, ClientSessionCache: tls.NewLRUClientSessionCache(1)}
			now = today
			resumes(client)
			if now = today.Add(days * ticketPeriod); resumes(client) != want {
				t.Errorf("%s, %d days later: resumed is %t", tls.VersionName(version), days, !want)
			}
		}
	}
}
