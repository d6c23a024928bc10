package logserver

import (
	"context"
	"crypto/rand"
	"errors"
	"net"
	"strings"
	"testing"

	"github.com/cockroachdb/pebble/v2/vfs"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/gemello/gemello/persistence/logserver/access"
	"github.com/gemello/gemello/persistence/logserver/storage"
)

func anyTopic(string) bool { return true }

func withSecret(t *testing.T, a access.Account, secret string) access.Account {
	t.Helper()
	a.Verifiers = map[string]access.Verifier{}
	for _, mechanism := range access.Mechanisms() {
		v, err := access.NewVerifier(mechanism, secret, []byte(rand.Text()), access.MinIterations)
		if err != nil {
			t.Fatal(err)
		}
		a.Verifiers[mechanism] = v
	}
	return a
}

func viewer(t *testing.T, name string) access.Account {
	t.Helper()
	return withSecret(t, access.Account{Name: name, May: access.Read, Reads: anyTopic}, "secret")
}

func signedIn(t *testing.T, s *server, user, secret string) *wire {
	t.Helper()
	w := dial(t, s)
	if resp := login256(t, w, user, secret); resp.ErrorCode != 0 {
		t.Fatalf("%s cannot sign in: %s", user, *resp.ErrorMessage)
	}
	return w
}

func commitDirectly(t *testing.T, s *server, group, topic string) error {
	return s.log.CommitOffsets(t.Context(), group, []storage.Offset{{TopicPartition: storage.TopicPartition{Topic: topic}, Offset: 1}})
}

func commits(s *server, w *wire, group string) bool {
	w.t.Helper()
	return served(w, s.table[kmsg.OffsetCommit.Int16()], names{topic: "results", group: group})
}

func TestRevokingAnAccountEndsItsParkedFetch(t *testing.T) {
	s := start(t, Options{})
	createTopic(t, s, "results", 1)
	ana, bob, eve := viewer(t, "ana"), viewer(t, "bob"), viewer(t, "eve")
	s.SetAccounts("hub", []access.Account{ana, bob, eve})
	deleted, rotated, kept := signedIn(t, s, "ana", "secret"), signedIn(t, s, "bob", "secret"), signedIn(t, s, "eve", "secret")
	fetch := kmsg.NewPtrFetchRequest()
	fetch.Version, fetch.MaxWaitMillis, fetch.MinBytes = 12, 3_600_000, 1
	fetch.Topics = []kmsg.FetchRequestTopic{{Topic: "results", Partitions: []kmsg.FetchRequestTopicPartition{kmsg.NewFetchRequestTopicPartition()}}}
	deleted.send(fetch)

	s.SetAccounts("hub", []access.Account{viewer(t, "bob"), eve})
	deleted.ended()
	rotated.ended()
	if topicsShown(kept) != 1 {
		t.Error("an unchanged account has lost its rights")
	}
	if resp := login256(t, dial(t, s), "ana", "secret"); resp.ErrorCode != kerr.SaslAuthenticationFailed.Code {
		t.Errorf("a deleted account signs in with code %d", resp.ErrorCode)
	}
}

func TestALoginInFlightFailsIfTheAccountIsDeleted(t *testing.T) {
	s := start(t, Options{})
	s.SetAccounts("hub", []access.Account{viewer(t, "ana")})
	w := dial(t, s)
	handshake(w, access.ScramSHA256)
	session, first, err := as256("ana", "secret").Authenticate(t.Context(), "localhost")
	if err != nil {
		t.Fatal(err)
	}
	_, final, err := session.Challenge(authenticate(w, first).SASLAuthBytes)
	if err != nil {
		t.Fatal(err)
	}
	s.SetAccounts("hub", nil)
	if resp := authenticate(w, final); resp.ErrorCode != kerr.SaslAuthenticationFailed.Code {
		t.Errorf("code %d", resp.ErrorCode)
	}
}

func TestALoginIsNotRefusedWhileTheAccountsAreUnknown(t *testing.T) {
	s := start(t, Options{RefreshAccounts: func(context.Context) error { return errors.New("the disk is slow") }})
	s.SetAccounts("hub", nil)
	w := dial(t, s)
	handshake(w, access.ScramSHA256)
	w.send(&kmsg.SASLAuthenticateRequest{Version: 2, SASLAuthBytes: []byte("n,,n=ana,r=x")})
	if n := w.ended(); n != 0 {
		t.Errorf("got an answer of %d bytes, after which clients give up", n)
	}
}

func TestAGroupBelongsToTheAccountThatUsedItFirst(t *testing.T) {
	o := Options{Dir: "log", FS: vfs.NewMem()}
	accounts := []access.Account{viewer(t, "ana"), viewer(t, "ana-b"), viewer(t, "bob")}
	s := start(t, o)
	s.SetAccounts("hub", accounts)
	createTopic(t, s, "results", 1)
	if !commits(s, signedIn(t, s, "ana", "secret"), "my-notebook") || !commits(s, dial(t, s), "billing") {
		t.Fatal("a free name is refused")
	}
	stored, err := s.log.Members()
	if got := string(stored[storage.GroupMember{Group: "my-notebook", Member: "\x00owner"}]); err != nil || got != `{"user":"ana"}` {
		t.Errorf("the stored owner is %q, %v", got, err)
	}
	if err := s.Close(); err != nil {
		t.Fatal(err)
	}

	s = start(t, o)
	s.SetAccounts("hub", accounts)
	clients := map[string]*wire{"ana": signedIn(t, s, "ana", "secret"), "bob": signedIn(t, s, "bob", "secret"), "anonymous": dial(t, s)}
	for _, step := range []struct {
		user, group string
		want        bool
	}{
		{"bob", "my-notebook", false}, {"ana", "my-notebook", true},
		{"ana", "billing", false},
		{"bob", "ana-x", false}, {"ana", "ana-x", true}, {"ana", "ana-b-x", false}, {"bob", "analytics", true},
		{"ana", "hub", false}, {"ana", "hub.sink.new", false}, {"ana", strings.Repeat("x", 70_000), false},
		// Taking a name in advance gives no control over the application that uses it later.
		{"bob", "loader", true}, {"anonymous", "loader", true}, {"bob", "loader", false},
	} {
		if got := commits(s, clients[step.user], step.group); got != step.want {
			t.Errorf("%s commits to %.20s: %v, want %v", step.user, step.group, got, step.want)
		}
	}
	resp := ask[*kmsg.FindCoordinatorResponse](clients["bob"], &kmsg.FindCoordinatorRequest{CoordinatorKey: "my-notebook"}, 3)
	if resp.ErrorCode != kerr.GroupAuthorizationFailed.Code || !strings.Contains(text(resp.ErrorMessage), "begins with bob-") {
		t.Errorf("code %d: %s", resp.ErrorCode, text(resp.ErrorMessage))
	}

	// A program that begins to sign in is told how to keep its offsets.
	resp = ask[*kmsg.FindCoordinatorResponse](clients["bob"], &kmsg.FindCoordinatorRequest{CoordinatorKey: "billing"}, 3)
	if !strings.Contains(text(resp.ErrorMessage), "create a user with the group's name") {
		t.Errorf("the group of an anonymous client is refused with: %s", text(resp.ErrorMessage))
	}
	s.SetAccounts("hub", append(accounts, viewer(t, "billing")))
	if !commits(s, signedIn(t, s, "billing", "secret"), "billing") {
		t.Error("the user with the group's name cannot use the group")
	}
}

func TestAccountsOnALogWithUsers(t *testing.T) {
	s := start(t, Options{
		Users: []User{{"root", "pw"}, {"node", "pw"}, {"shop", "pw"}},
		Grants: map[string][]access.Grant{
			"node": {{May: access.Admin, Prefix: "hub."}, {May: access.Admin, Prefix: "results"}},
			"shop": {{May: access.Write, Prefix: "orders"}, {May: access.Write, Prefix: "results"}},
		},
	})
	for _, topic := range []string{"results", "orders"} {
		provide(t, s, names{topic: topic, group: "g"})
	}
	s.SetAccounts("hub", []access.Account{viewer(t, "ana"), viewer(t, "shop")})
	s.Protect([]string{"results"})
	ana, shop := signedIn(t, s, "ana", "secret"), signedIn(t, s, "shop", "pw")
	fetch, produce := s.table[kmsg.Fetch.Int16()], s.table[kmsg.Produce.Int16()]

	if !served(ana, fetch, names{topic: "results"}) || served(ana, fetch, names{topic: "orders"}) {
		t.Error("an account must read exactly those topics that the hub's nodes can read")
	}
	if commits(s, ana, "orders-1") || commits(s, ana, "shopping") {
		t.Error("an account has taken a group name of a user of the log")
	}
	if login256(t, dial(t, s), "shop", "secret").ErrorCode == 0 {
		t.Error("an account has replaced a user of the log")
	}
	if served(shop, produce, names{topic: "results"}) || !served(signedIn(t, s, "node", "pw"), produce, names{topic: "results"}) {
		t.Error("only the hub's nodes may write to a protected topic")
	}
}

func TestATLSClientIsToldTheNameThatItHasUsed(t *testing.T) {
	e := &endpoint{host: "hub.example.com", port: 9093, names: []string{"hub.example.com", "hub.internal", "192.0.2.1"}}
	for _, c := range []struct{ serverName, local, want string }{
		{"hub.internal", "192.0.2.1", "hub.internal:9093"},
		{"", "192.0.2.1", "192.0.2.1:9093"},
		{"", "192.0.2.2", "hub.example.com:9093"},
		{"not.in.the.certificate", "192.0.2.1", "hub.example.com:9093"},
	} {
		if got := e.reachedAs(c.serverName, &net.TCPAddr{IP: net.ParseIP(c.local)}).addr(); got != c.want {
			t.Errorf("%+v: got %s", c, got)
		}
	}
}
