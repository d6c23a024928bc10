package amqp

import (
	"time"

	"github.com/gemello/gemello/ingest"
)

// A connection keeps one deadline for all of its sessions: no session expires before nextExpiry. The check
// that runs every second visits the sessions only when that deadline has passed. Devices renew their tokens
// long before they expire, so that happens about once in the lifetime of a token. A heap or a timer would
// cost a pointer for each session.

// noteExpiryLocked records when the credential of a session expires.
func (n *connection) noteExpiryLocked(d *deviceSession) {
	d.expires = 0
	if at := d.link.Expires(); !at.IsZero() {
		d.expires = at.UnixMilli()
		n.expectExpiryLocked(d.expires)
	}
}

func (n *connection) expectExpiryLocked(at int64) {
	if n.nextExpiry == 0 || at < n.nextExpiry {
		n.nextExpiry = at
	}
}

// closeExpiredLocked ends the sessions whose credentials have expired.
func (n *connection) closeExpiredLocked(now time.Time) {
	if n.nextExpiry == 0 || n.nextExpiry > now.UnixMilli() {
		return
	}
	n.nextExpiry = 0
	for d := range n.devices.all() {
		switch {
		case d.expires == 0:
		case d.expires > now.UnixMilli():
			n.expectExpiryLocked(d.expires)
		default:
			d.expires = 0
			d.Close(ingest.ReasonExpired)
		}
	}
}
