package hub

import (
	"context"
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"golang.org/x/sync/errgroup"

	"github.com/gemello/gemello/actors/settings"
	"github.com/gemello/gemello/hub/config"
	"github.com/gemello/gemello/hub/config/configtest"
	"github.com/gemello/gemello/hub/datadir"
	"github.com/gemello/gemello/hub/wiretest"
	"github.com/gemello/gemello/internal/nodetime"
	"github.com/gemello/gemello/internal/textfile"
	"github.com/gemello/gemello/persistence/eventlog"
	"github.com/gemello/gemello/persistence/logtest"
)

// sharedLog is a log for nodes that name it with log.kafka.
func sharedLog(t *testing.T) (addr string) {
	t.Helper()
	return logtest.Serve(t, logtest.Options{}).Addr()
}

// member is a node of a hub with several.
type member struct {
	cfg *config.Config
	env *Env
}

func newMember(t *testing.T, log string, key byte) *member {
	t.Helper()
	m := &member{cfg: wiretest.Config(t.TempDir())}
	m.cfg.Log.Kafka, m.cfg.Cluster.Listen = []string{log}, "127.0.0.1:7946"
	m.open(t, key)
	return m
}

// open begins a start of the node.
func (m *member) open(t *testing.T, key byte) {
	t.Helper()
	data, err := datadir.Open(m.cfg.Data)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { data.Close() })
	logger := NewLogger(config.LoggingConfig{Level: "error", Format: "text"}, t.Output())
	m.env = &Env{Logger: logger, Data: data, Node: "n", HubKey: []byte(strings.Repeat(string(key), config.HubKeyBytes)), Clock: nodetime.New(nodetime.Options{})}
}

func (m *member) join(t *testing.T) error { return m.env.openSharedCredentials(t.Context(), m.cfg) }

// ran leaves what a first start that came to its end leaves.
func (m *member) ran(t *testing.T, id string) {
	t.Helper()
	if err := os.WriteFile(m.env.Data.Join(datadir.HubIDFile), []byte(id+"\n"), 0o600); err != nil {
		t.Fatal(err)
	}
}

// credentials are the token and the CAs in the node's directory.
func (m *member) credentials(t *testing.T) string {
	t.Helper()
	token, err := textfile.Secret(m.env.Data.Join(datadir.TokenFile))
	if err != nil || token != m.env.AdminToken {
		t.Errorf("the node asks for the token %q, its file has %q (%v)", m.env.AdminToken, token, err)
	}
	ca, err := os.ReadFile(m.env.Identity.CAFile())
	if err != nil {
		t.Error(err)
	}
	return token + "\n" + string(ca)
}

func putSetting(t *testing.T, log, key, value string) {
	t.Helper()
	l, err := eventlog.Open(t.Context(), eventlog.Options{Seeds: []string{log}})
	if err != nil {
		t.Fatal(err)
	}
	defer l.Close()
	s, err := settings.Open(t.Context(), l, "gemello.settings")
	if err == nil {
		err = s.Put(t.Context(), settings.Entry{Key: key, Value: []byte(value)})
	}
	if err != nil {
		t.Fatal(err)
	}
}

func TestNodesThatStartAtOnceHaveOneCAAndOneToken(t *testing.T) {
	t.Parallel()
	log := sharedLog(t)
	var g errgroup.Group
	var nodes []*member
	for range 3 {
		m := newMember(t, log, 'k')
		nodes = append(nodes, m)
		g.Go(func() error { return m.join(t) })
	}
	if err := g.Wait(); err != nil {
		t.Fatal(err)
	}
	want := nodes[0].credentials(t)
	for i, m := range nodes[1:] {
		if m.credentials(t) != want {
			t.Errorf("node %d has other credentials than the first", i+1)
		}
	}
}

func TestANodeThatRanAloneGivesItsCredentialsToTheOthers(t *testing.T) {
	t.Parallel()
	log := sharedLog(t)
	first := newMember(t, log, 'k')
	if err := first.env.openCredentials(first.cfg); err != nil {
		t.Fatal(err)
	}
	want := first.credentials(t)
	second := newMember(t, log, 'k')
	for _, m := range []*member{first, second, first} {
		if err := m.join(t); err != nil {
			t.Fatal(err)
		}
		if m.credentials(t) != want {
			t.Error("clients of the first node have to be told of other credentials")
		}
	}
}

// TestADeletedTokenIsReplacedOnAllNodes: it is what helps when a token was stolen.
func TestADeletedTokenIsReplacedOnAllNodes(t *testing.T) {
	t.Parallel()
	log := sharedLog(t)
	first, second := newMember(t, log, 'k'), newMember(t, log, 'k')
	for _, m := range []*member{first, second} {
		if err := m.join(t); err != nil {
			t.Fatal(err)
		}
	}
	putSetting(t, log, settings.Hub, `{"id":"h1"}`)
	stolen := first.env.AdminToken
	for _, m := range []*member{first, second} {
		m.ran(t, "h1")
	}
	if err := os.Remove(first.env.Data.Join(datadir.TokenFile)); err != nil {
		t.Fatal(err)
	}
	for _, m := range []*member{first, second} {
		if err := m.join(t); err != nil {
			t.Fatal(err)
		}
	}
	if first.env.AdminToken == stolen || first.credentials(t) != second.credentials(t) {
		t.Errorf("the token was %s, now it is %s on the first node and %s on the second", stolen, first.env.AdminToken, second.env.AdminToken)
	}
}

func TestANodeThatDoesNotBelongToTheHubIsRefused(t *testing.T) {
	t.Parallel()
	log := sharedLog(t)
	if err := newMember(t, log, 'k').join(t); err != nil {
		t.Fatal(err)
	}
	for _, tc := range []struct {
		name  string
		node  func() *member
		parts []string
	}{
		{"a different hub key", func() *member { return newMember(t, log, 'x') }, []string{"a different hub key", "--secrets.key_file"}},
		{"the directory of another hub", func() *member {
			m := newMember(t, log, 'k')
			m.ran(t, "h2")
			return m
		}, []string{"belongs to hub h2", "--hub"}},
		{"another host name", func() *member {
			m := newMember(t, log, 'k')
			m.cfg.Hostnames = []string{"n2.example"}
			return m
		}, []string{"hostnames", "localhost"}},
	} {
		m := tc.node()
		if tc.name == "the directory of another hub" {
			putSetting(t, log, settings.Hub, `{"id":"h1"}`)
		}
		configtest.WantUsage(t, m.join(t), tc.parts...)
		if left, _ := filepath.Glob(m.env.Data.Join(datadir.PkiDir, "*")); len(left) > 0 {
			t.Errorf("%s: the node has files of the hub: %v", tc.name, left)
		}
	}
}

func TestANodeAloneLeavesAHubOfSeveralNodesAlone(t *testing.T) {
	t.Parallel()
	addr := sharedLog(t)
	log, err := eventlog.Open(t.Context(), eventlog.Options{Seeds: []string{addr}})
	if err != nil {
		t.Fatal(err)
	}
	defer log.Close()
	m := newMember(t, addr, 'k')
	alone := *m.cfg
	alone.Cluster.Listen = ""
	if err := checkAlone(t.Context(), log, &alone, false); err != nil {
		t.Errorf("a new hub: %v", err)
	}
	if err := m.join(t); err != nil {
		t.Fatal(err)
	}
	configtest.WantUsage(t, checkAlone(t.Context(), log, &alone, false), "is a cluster of several nodes", "--cluster.listen", "--adopt")
	if err := errors.Join(checkAlone(t.Context(), log, &alone, true), checkAlone(t.Context(), log, m.cfg, false)); err != nil {
		t.Errorf("one that may: %v", err)
	}
}

func TestAnEndedStartDoesNotWaitForTheLog(t *testing.T) {
	m := newMember(t, "127.0.0.1:1", 'k')
	ctx, cancel := context.WithCancel(t.Context())
	cancel()
	configtest.WantUsage(t, m.env.openSharedCredentials(ctx, m.cfg), "log", "no broker is responding")
}
