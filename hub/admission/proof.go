package admission

import (
	"fmt"
	"sync/atomic"

	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/ingest"
)

// proof is the credential of a session, and what the identity has made of it. A proof never changes, so
// the devices that connect with the same token of a policy share one proof.
type proof struct {
	verifier
	admitted // without the generation, which the link has
	verified bool
}

// proofCache holds the newest proof that devices can share.
type proofCache struct{ newest atomic.Pointer[proof] }

// of returns the proof of a verified credential.
func (c *proofCache) of(v *verifier, a admitted) *proof {
	a.generation = ""
	if v.policy == "" || v.key != "" || len(v.certificates) > 0 || v.unlessEdge != nil {
		return &proof{*v, a, true}
	}
	p := c.newest.Load()
	if p == nil || p.token != v.token || p.admitted != a {
		p = &proof{*v, a, true}
		c.newest.Store(p)
	}
	return p
}

// admitted returns what the identity has made of the session's credential.
func (l *link) admitted() admitted {
	a := l.proof.Load().admitted
	a.generation = l.generation
	return a
}

// check verifies the session's credential when the client connects, and after each change of its identity.
func (l *link) check(id *device.Identity) error {
	was := l.proof.Load()
	got, err := was.verify(id)
	if err != nil {
		return err
	}
	switch {
	case !was.verified:
		if err := l.Limiter.Connection(l.ref.Device); err != nil {
			return err
		}
		l.generation = l.generations.Clone(got.generation) // the original keeps the whole stored identity in memory
		l.proof.Store(l.proofs.of(&was.verifier, got))
	case l.generation != got.generation:
		return fmt.Errorf("%w: %s was deleted and created again after it connected; the device must connect again", ingest.ErrUnauthorized, l.ref)
	case was.etags != got.etags:
		return fmt.Errorf("%w: %s %w", ingest.ErrUnauthorized, l.ref, errChanged)
	case got.etags != "" && hasIssued(id):
		l.announceRenewal()
	}
	return l.checkEdge()
}
