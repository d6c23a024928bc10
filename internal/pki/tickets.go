package pki

import (
	"crypto/tls"
	"sync"
	"time"
)

const (
	// ticketPeriod is how long one key encrypts new session tickets.
	ticketPeriod = 24 * time.Hour
	// oldTicketKeys is how many earlier keys still decrypt tickets. A device gets its ticket when it
	// connects, and may need it days later. TLS allows a ticket to last seven days.
	oldTicketKeys = 7
)

// ShareTickets has a configuration encrypt its session tickets with the key that keyOf returns for the
// current day, counted from 1970. Servers with the same keyOf resume each other's sessions, also after
// a restart, and rotate their keys without talking to each other.
//
// A ticket carries the client's certificates, so the caller can check them on a resumed connection
// exactly as on a new one. Whoever can compute keyOf can forge tickets, and can decrypt recorded
// TLS 1.2 connections that used tickets. TLS 1.3 keeps its forward secrecy.
func ShareTickets(c *tls.Config, keyOf func(day int64) [32]byte, now func() time.Time) {
	t := &tickets{keyOf: keyOf, now: now}
	c.WrapSession = func(cs tls.ConnectionState, s *tls.SessionState) ([]byte, error) {
		return t.current().EncryptTicket(cs, s)
	}
	c.UnwrapSession = func(ticket []byte, cs tls.ConnectionState) (*tls.SessionState, error) {
		return t.current().DecryptTicket(ticket, cs)
	}
}

type tickets struct {
	keyOf func(day int64) [32]byte
	now   func() time.Time

	mu   sync.Mutex // guards the following
	day  int64
	keys *tls.Config // holds only the keys for day
}

// current returns a configuration with today's keys.
func (t *tickets) current() *tls.Config {
	day := t.now().Unix() / int64(ticketPeriod/time.Second)
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.keys == nil || t.day != day {
		keys := [][32]byte{t.keyOf(day), t.keyOf(day + 1)} // another server's clock may be ahead
		for age := range int64(oldTicketKeys) {
			keys = append(keys, t.keyOf(day-1-age))
		}
		t.day, t.keys = day, &tls.Config{}
		t.keys.SetSessionTicketKeys(keys)
	}
	return t.keys
}
