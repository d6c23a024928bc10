package server

import (
	"bytes"
	"io"
	"net"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/jackc/pgx/v5/pgproto3"

	"github.com/gemello/gemello/features/postgres/wire"
	"github.com/gemello/gemello/internal/users"
)

func TestWhoMaySignIn(t *testing.T) {
	r := newRig(t, withTLS(t))
	for _, c := range []struct {
		options          string
		remote, filtered bool
		code, refusal    string
	}{
		{options: "max_protocol_version=3.2"},
		{options: "sslmode=require", remote: true},
		{remote: true, code: "28000", refusal: "user ana: postgres forbidden"},
		{filtered: true, code: "28000", refusal: ": postgres forbidden"},
		{options: "password=wrong", code: "28P01", refusal: "user ana: postgres credentials"},
		{options: "user=nobody", code: "28P01", refusal: "user nobody: postgres credentials"},
		{options: "timezone=Mars", code: "22023", refusal: "user ana: postgres invalid"},
	} {
		r.remote.Store(c.remote)
		r.filtered.Store(c.filtered)
		if _, err := r.dial(c.options); codeOf(err) != c.code {
			t.Errorf("%+v: got %v", c, err)
		} else if err != nil {
			if got := <-r.refusals; got != c.refusal {
				t.Errorf("%+v: the refusal is %s", c, got)
			}
		}
	}
}

func TestAnUnknownNameLooksLikeAUser(t *testing.T) {
	r := newRig(t)
	find := func(name string) users.Verifier {
		a, _ := (&handshake{server: r.server, parameters: map[string]string{"user": name}}).find(t.Context())
		return a.SHA256
	}
	known, x := find("ana"), find("x")
	if len(x.Salt) != len(known.Salt) || x.Iterations != known.Iterations || !bytes.Equal(x.Salt, find("x").Salt) || bytes.Equal(x.Salt, find("y").Salt) {
		t.Errorf("the salts are %x and %x", known.Salt, x.Salt)
	}
}

func TestASessionEndsWithAReason(t *testing.T) {
	changeUser := func(change func(*users.Account)) func(*rig, *tool) {
		return func(r *rig, _ *tool) {
			all := slices.Clone(r.users.Load().All())
			change(&all[0])
			r.users.Store(users.NewDirectory(all))
			r.server.recheck()
		}
	}
	send := func(data string) func(*rig, *tool) {
		return func(_ *rig, c *tool) { _, _ = c.PgConn().Conn().Write([]byte(data)) }
	}
	for name, c := range map[string]struct {
		cause func(*rig, *tool)
		code  string
		idle  time.Duration
	}{
		"deleted":  {cause: changeUser(func(a *users.Account) { a.Name = "other" }), code: "57P01"},
		"rotated":  {cause: changeUser(func(a *users.Account) { a.ID = "new" }), code: "57P01"},
		"limited":  {cause: changeUser(func(a *users.Account) { a.Topics = []string{"a"} }), code: "57P01"},
		"filtered": {cause: func(r *rig, c *tool) { r.filtered.Store(true); send("S\x00\x00\x00\x04")(r, c) }, code: "57P01"},
		"stopped":  {cause: func(r *rig, _ *tool) { r.stop() }, code: "57P01"},
		"idle":     {cause: send(""), code: "57P05", idle: time.Millisecond},
		"unknown":  {cause: send("F\x00\x00\x00\x04"), code: "08P01"},
		"huge":     {cause: send("Q\x7f\x00\x00\x00" + strings.Repeat("x", 2*wire.MaxMessage)), code: "54000"},
	} {
		t.Run(name, func(t *testing.T) {
			r := newRig(t, func(o *Options) { o.Session.IdleTimeout = c.idle })
			client := r.connect()
			c.cause(r, client)
			if err := client.PgConn().WaitForNotification(t.Context()); codeOf(err) != c.code {
				t.Errorf("got %v, want %s", err, c.code)
			}
		})
	}
}

func TestAQueryWaitsForItsPlaceUntilItIsCanceled(t *testing.T) {
	r := newRig(t)
	c, answer := r.connect(), make(chan string)
	r.place <- struct{}{}
	if got := c.ask("SET statement_timeout = '1.5min'; SELECT 1"); got != "SET [[1]] I" {
		t.Errorf("a ping gives %s while the node is busy", got)
	}
	go func() { answer <- c.ask("SELECT id FROM readings LIMIT 1") }()
	if got := <-r.waiting; got != "SELECT id FROM readings LIMIT 1 1m30s" {
		t.Errorf("the task is %s", got)
	}
	cancel := func(key []byte) {
		conn, err := net.Dial("tcp", r.address)
		if err != nil {
			t.Fatal(err)
		}
		defer conn.Close()
		request, _ := (&pgproto3.CancelRequest{ProcessID: c.PgConn().PID(), SecretKey: key}).Encode(nil)
		_, _ = conn.Write(request)
		_, _ = io.ReadAll(conn) // the server closes the connection when it has acted
	}
	cancel([]byte("fake"))
	<-r.place
	if got := <-answer; got != "[[a]] I" {
		t.Errorf("after a cancel request with a wrong key, the query gives %s", got)
	}

	r.place <- struct{}{}
	go func() { answer <- c.ask("SELECT id FROM readings") }()
	<-r.waiting
	cancel(c.PgConn().SecretKey())
	if got := <-answer + ", " + <-r.waiting; got != "57014 I, gave up" {
		t.Errorf("the canceled query gives %s", got)
	}

	go func() { answer <- c.ask("SELECT id FROM readings") }()
	<-r.waiting
	c.PgConn().Conn().Close()
	<-answer
	if got := <-r.waiting; got != "gave up" {
		t.Errorf("the query of a client that has left: %s", got)
	}
	<-r.place
}
