package lease

import (
	"errors"
	"time"
)

// State is the state of a lease, spelled as in Azure's protocol.
type State string

// The states of a lease.
const (
	Available State = "available" // There is no lease.
	Leased    State = "leased"    // The holder has exclusive access.
	Expired   State = "expired"   // The lease has run out, but its holder can still renew it.
	Breaking  State = "breaking"  // The holder has exclusive access until the break period ends.
	Broken    State = "broken"    // The break period has ended.
)

// Locked reports whether only the holder of the lease may write in this state.
func (s State) Locked() bool { return s == Leased || s == Breaking }

// Durations in seconds.
const (
	Infinite    = -1 // the duration of a lease that never expires
	MinDuration = 15
	MaxDuration = 60
	// UntilExpiry is the break period that lets a finite lease run out and ends an infinite lease
	// immediately.
	UntilExpiry = -1
)

// Errors of the actions that change a lease.
var (
	ErrPresent         = errors.New("another client holds the lease on the blob or container; wait until the lease ends, or break the lease")
	ErrAbsent          = errors.New("there is no active lease on the blob or container; acquire a lease first")
	ErrOtherID         = errors.New("the lease ID in the request is not the ID of the current lease")
	ErrAcquireBreaking = errors.New("the lease is being broken and cannot be acquired until the break period ends")
	ErrChangeBreaking  = errors.New("the lease is being broken and cannot be changed")
	ErrRenewBroken     = errors.New("the lease has been broken and cannot be renewed; acquire a new lease")
)

// Errors of reads and writes that a lease does not allow.
var (
	ErrIDMissing  = errors.New("there is an active lease, and the request has no lease ID; send the lease ID in the header x-ms-lease-id")
	ErrIDMismatch = errors.New("the lease ID in the request does not match the active lease")
	ErrNotLeased  = errors.New("the request has a lease ID, but there is no lease on the blob or container; omit the lease ID, or acquire a lease")
	ErrLost       = errors.New("the request has a lease ID, but the lease has expired or was broken; acquire a new lease")
)

// Lease is the lease of one blob or container. The zero value means that there is no lease. The
// JSON form is a stored format (docs/internals/formats/files.md).
type Lease struct {
	ID       string    `json:"id"`
	Duration int       `json:"duration"`         // in seconds, or Infinite
	Expires  time.Time `json:"expires,omitzero"` // zero if the lease is infinite
	Breaks   time.Time `json:"breaks,omitzero"`  // the end of the break period; zero until Break
}

// State returns the state of the lease at the given time.
func (l Lease) State(now time.Time) State {
	switch {
	case l.ID == "":
		return Available
	case !l.Breaks.IsZero() && now.Before(l.Breaks):
		return Breaking
	case !l.Breaks.IsZero():
		return Broken
	case l.Duration != Infinite && !now.Before(l.Expires):
		return Expired
	}
	return Leased
}

// start returns a lease whose duration begins now.
func start(id string, duration int, now time.Time) Lease {
	l := Lease{ID: id, Duration: duration}
	if duration != Infinite {
		l.Expires = now.Add(time.Duration(duration) * time.Second).UTC()
	}
	return l
}

// Acquire returns a new lease with the given ID. The holder of an active lease may acquire it
// again to change its duration.
func (l Lease) Acquire(id string, duration int, now time.Time) (Lease, error) {
	switch state := l.State(now); {
	case state.Locked() && id != l.ID:
		return l, ErrPresent
	case state == Breaking:
		return l, ErrAcquireBreaking
	}
	return start(id, duration, now), nil
}

// Renew restarts the duration of the lease. An expired lease can be renewed too, until another
// client acquires a lease or writes to the blob.
func (l Lease) Renew(id string, now time.Time) (Lease, error) {
	switch {
	case id != l.ID:
		return l, ErrOtherID
	case !l.Breaks.IsZero():
		return l, ErrRenewBroken
	}
	return start(id, l.Duration, now), nil
}

// Change gives an active lease the proposed ID. It also succeeds if the lease already has that
// ID, so that a client can retry the request.
func (l Lease) Change(id, proposed string, now time.Time) (Lease, error) {
	switch state := l.State(now); {
	case !state.Locked():
		return l, ErrAbsent
	case state == Breaking && id == l.ID:
		return l, ErrChangeBreaking
	case state == Breaking, id != l.ID && proposed != l.ID:
		return l, ErrOtherID
	}
	l.ID = proposed
	return l, nil
}

// Release ends the lease immediately, in any state.
func (l Lease) Release(id string) (Lease, error) {
	if id != l.ID {
		return l, ErrOtherID
	}
	return Lease{}, nil
}

// Break ends the lease after period seconds, or earlier if the lease expires or an earlier break
// takes effect before then. Breaking a lease does not require its ID.
func (l Lease) Break(period int, now time.Time) (Lease, error) {
	if l.ID == "" {
		return l, ErrAbsent
	}
	end := l.Breaks
	if end.IsZero() {
		end = l.Expires
	}
	asked := now.Add(time.Duration(max(period, 0)) * time.Second).UTC()
	if end.IsZero() || period != UntilExpiry && asked.Before(end) {
		end = asked
	}
	l.Breaks = end
	return l, nil
}

// CheckRead returns an error if a request with the given lease ID must not read. A request
// without an ID may always read.
func (l Lease) CheckRead(id string, now time.Time) error {
	switch state := l.State(now); {
	case id == "":
		return nil
	case state == Available:
		return ErrNotLeased
	case !state.Locked():
		return ErrLost
	case id != l.ID:
		return ErrIDMismatch
	}
	return nil
}

// CheckWrite returns an error if a request with the given lease ID, which may be empty, must not
// write or delete.
func (l Lease) CheckWrite(id string, now time.Time) error {
	if id == "" && l.State(now).Locked() {
		return ErrIDMissing
	}
	return l.CheckRead(id, now)
}
