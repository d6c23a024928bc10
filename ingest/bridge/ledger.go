package bridge

import (
	"encoding/json"
	"fmt"
	"slices"
)

const (
	ledgerVersion = 1
	// maxSessions bounds the ledger. Only sessions on brokers that no bridge uses any more pile up.
	maxSessions = 1000
	// legacyClientID is the default client ID of all bridges in the releases without a ledger.
	legacyClientID = "gemello"
)

// ledger lists the sessions that the hub has, or may have, on its brokers
// (docs/internals/formats/bridge-sessions.md). MQTT has no way to ask a broker for that list, or
// for the subscriptions of a session.
type ledger struct {
	Version  int             `json:"version"`
	Sessions []sessionRecord `json:"sessions,omitempty"`
	// Upgraded lists the brokers for which the session legacyClientID has been recorded once.
	Upgraded []string `json:"upgraded,omitempty"`
}

// sessionKey identifies a session.
type sessionKey struct {
	Broker   string `json:"broker"` // host:port
	ClientID string `json:"clientId"`
}

type sessionRecord struct {
	sessionKey
	Protocol Protocol `json:"protocol"`
	Bridge   string   `json:"bridge,omitempty"` // empty for the session legacyClientID
	// Node is the only node that may connect to the session. If it is empty, no node may.
	Node  string       `json:"node,omitempty"`
	State sessionState `json:"state"`
	// Subscriptions are recorded before they are made, and removed after they are gone.
	Subscriptions []string `json:"subscriptions"`
	// Inherited means that a release without a ledger may have made further subscriptions.
	Inherited bool `json:"inherited,omitempty"`
}

type sessionState string

const (
	stateStarting   sessionState = "starting"
	stateSubscribed sessionState = "subscribed"
	stateEnding     sessionState = "ending"
)

// decodeLedger reads a stored ledger. A hub that has stored none has an empty ledger.
func decodeLedger(stored []byte) (*ledger, error) {
	l := &ledger{Version: ledgerVersion}
	if stored == nil {
		return l, nil
	}
	if err := json.Unmarshal(stored, l); err != nil {
		return nil, fmt.Errorf("cannot parse the hub's list of bridge sessions: %w", err)
	}
	if l.Version != ledgerVersion {
		return nil, fmt.Errorf("the hub's list of bridge sessions has version %d, but this build supports only version %d; upgrade this node", l.Version, ledgerVersion)
	}
	return l, nil
}

// find returns the first record that matches, or nil. The pointer is valid until the list changes.
func (l *ledger) find(match func(*sessionRecord) bool) *sessionRecord {
	for i := range l.Sessions {
		if match(&l.Sessions[i]) {
			return &l.Sessions[i]
		}
	}
	return nil
}

func (l *ledger) get(key sessionKey) *sessionRecord {
	return l.find(func(r *sessionRecord) bool { return r.sessionKey == key })
}

func (l *ledger) add(r sessionRecord) *sessionRecord {
	l.Sessions = append(l.Sessions, r)
	return &l.Sessions[len(l.Sessions)-1]
}

func (l *ledger) remove(key sessionKey) {
	l.Sessions = slices.DeleteFunc(l.Sessions, func(r sessionRecord) bool { return r.sessionKey == key })
}

func (r *sessionRecord) addSubscription(filter string) {
	if !slices.Contains(r.Subscriptions, filter) {
		r.Subscriptions = append(r.Subscriptions, filter)
	}
}
