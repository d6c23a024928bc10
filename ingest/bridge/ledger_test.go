package bridge

import (
	"errors"
	"os"
	"strconv"
	"strings"
	"testing"
)

func plannerFor(t *testing.T, o Options) *planner {
	t.Helper()
	b, err := New(o)
	if err != nil {
		t.Fatal(err)
	}
	if _, err := NewManager(ManagerOptions{Hub: "gemello", Node: "node-a"}, b); err != nil {
		t.Fatal(err)
	}
	return &planner{self: "node-a", bridges: []plannedBridge{{Bridge: b}}, running: func(string) bool { return false }}
}

func TestTheLedgerHasTheBytesOfItsPage(t *testing.T) {
	page, err := os.ReadFile("../../docs/internals/formats/bridge-sessions.md")
	if err != nil {
		t.Fatal(err)
	}
	o := options()
	o.Name, o.Broker = "plant", "mqtt://Broker.example"
	p := plannerFor(t, o)
	p.upgraded = true
	stored, err := planned(p, nil)
	if err != nil || !strings.Contains(strings.Join(strings.Fields(string(page)), ""), "```json"+string(stored)+"```") {
		t.Errorf("the page does not show %s: %v", stored, err)
	}
	if _, err := planned(p, stored); !errors.Is(err, errUnchanged) {
		t.Errorf("planning again returns %v", err)
	}
	if _, err := decodeLedger([]byte(`{"version":2}`)); err == nil {
		t.Error("a ledger of a later version is accepted")
	}
}

func TestTheLedgerIsBounded(t *testing.T) {
	l, p := &ledger{}, plannerFor(t, options())
	for i := range maxSessions + 5 {
		l.add(sessionRecord{sessionKey: sessionKey{"gone:1883", strconv.Itoa(i)}})
	}
	if p.update(l); len(l.Sessions) != maxSessions || l.get(p.bridges[0].key()) == nil {
		t.Errorf("the ledger has %d sessions, or lacks the bridge's own", len(l.Sessions))
	}
}
