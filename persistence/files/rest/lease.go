package rest

import (
	"cmp"
	"crypto/rand"
	"encoding/hex"
	"errors"
	"fmt"
	"math"
	"net/http"
	"strconv"
	"strings"
	"time"

	"github.com/gemello/gemello/persistence/files/lease"
	"github.com/gemello/gemello/persistence/files/store"
)

// leaseFailure translates an error of package lease into Azure's status and code, and returns
// other errors unchanged. The older Event Hubs processors depend on the exact codes to tell a lost
// lease from a storage failure.
func (x *exchange) leaseFailure(err error) error {
	kind, name := "Blob", x.ref.String()
	if x.ref.Blob == "" {
		kind, name = "Container", x.ref.Container
	}
	for _, row := range []struct {
		is     error
		status int
		code   string
	}{
		{lease.ErrPresent, 409, "LeaseAlreadyPresent"},
		{lease.ErrAbsent, 409, "LeaseNotPresentWithLeaseOperation"},
		{lease.ErrOtherID, 409, "LeaseIdMismatchWithLeaseOperation"},
		{lease.ErrAcquireBreaking, 409, "LeaseIsBreakingAndCannotBeAcquired"},
		{lease.ErrChangeBreaking, 409, "LeaseIsBreakingAndCannotBeChanged"},
		{lease.ErrRenewBroken, 409, "LeaseIsBrokenAndCannotBeRenewed"},
		{lease.ErrIDMissing, 412, "LeaseIdMissing"},
		{lease.ErrIDMismatch, 412, "LeaseIdMismatchWith" + kind + "Operation"},
		{lease.ErrNotLeased, 412, "LeaseNotPresentWith" + kind + "Operation"},
		{lease.ErrLost, 412, "LeaseLost"},
	} {
		if errors.Is(err, row.is) {
			return &failure{row.status, row.code, fmt.Sprintf("%s %.200q: %v", strings.ToLower(kind), name, err)}
		}
	}
	return err
}

func missingHeader(name string) error {
	return &failure{400, "MissingRequiredHeader", "this operation requires the header " + name}
}

func badHeader(name, value, want string) error {
	return &failure{400, "InvalidHeaderValue", fmt.Sprintf("the header %s has the invalid value %.60q; use %s", name, value, want)}
}

func formatGUID(b []byte) string {
	return fmt.Sprintf("%x-%x-%x-%x-%x", b[:4], b[4:6], b[6:8], b[8:10], b[10:])
}

// newGUID returns a random UUID of version 4.
func newGUID() string {
	b := make([]byte, 16)
	rand.Read(b)
	b[6], b[8] = b[6]&0x0f|0x40, b[8]&0x3f|0x80
	return formatGUID(b)
}

// guid returns the GUID in a header in canonical form, or "" if the request has no such header.
// Like Azure, it accepts upper case, enclosing braces or parentheses, and missing hyphens.
func (x *exchange) guid(header string) (string, error) {
	text := x.r.Header.Get(header)
	if text == "" {
		return "", nil
	}
	b, err := hex.DecodeString(strings.ReplaceAll(strings.Trim(text, "{}()"), "-", ""))
	if err != nil || len(b) != 16 {
		return "", badHeader(header, text, "a GUID such as 1f812371-a41d-49e6-b123-f4b542e851c5")
	}
	return formatGUID(b), nil
}

// leaseAction is a valid Lease Blob or Lease Container request.
type leaseAction struct {
	name   string
	status int // of a successful response
	apply  func(l lease.Lease, now time.Time) (lease.Lease, error)
}

func (x *exchange) leaseAction() (leaseAction, error) {
	const action, proposedID = "x-ms-lease-action", "x-ms-proposed-lease-id"
	a := leaseAction{name: strings.ToLower(x.r.Header.Get(action)), status: http.StatusOK}
	proposed, err := x.guid(proposedID)
	if err != nil {
		return a, err
	}
	switch a.name {
	case "acquire":
		duration, err := x.leaseDuration()
		a.status, a.apply = http.StatusCreated, func(l lease.Lease, now time.Time) (lease.Lease, error) {
			return l.Acquire(cmp.Or(proposed, newGUID()), duration, now)
		}
		return a, err
	case "break":
		period, err := x.breakPeriod()
		a.status, a.apply = http.StatusAccepted, func(l lease.Lease, now time.Time) (lease.Lease, error) { return l.Break(period, now) }
		return a, err
	case "renew":
		a.apply = func(l lease.Lease, now time.Time) (lease.Lease, error) { return l.Renew(x.leaseID, now) }
	case "change":
		if proposed == "" {
			return a, missingHeader(proposedID)
		}
		a.apply = func(l lease.Lease, now time.Time) (lease.Lease, error) { return l.Change(x.leaseID, proposed, now) }
	case "release":
		a.apply = func(l lease.Lease, _ time.Time) (lease.Lease, error) { return l.Release(x.leaseID) }
	case "":
		return a, missingHeader(action)
	default:
		return a, badHeader(action, a.name, "acquire, renew, change, release or break")
	}
	if x.leaseID == "" {
		return a, missingHeader("x-ms-lease-id")
	}
	return a, nil
}

func (x *exchange) leaseDuration() (int, error) {
	const header = "x-ms-lease-duration"
	text := x.r.Header.Get(header)
	if text == "" {
		return 0, missingHeader(header)
	}
	n, err := strconv.Atoi(text)
	if err != nil || n != lease.Infinite && (n < lease.MinDuration || n > lease.MaxDuration) {
		return 0, badHeader(header, text, "15 to 60 seconds, or -1 for a lease that never expires")
	}
	return n, nil
}

func (x *exchange) breakPeriod() (int, error) {
	const header = "x-ms-lease-break-period"
	text := x.r.Header.Get(header)
	if text == "" {
		return lease.UntilExpiry, nil
	}
	n, err := strconv.Atoi(text)
	if err != nil || n < 0 || n > lease.MaxDuration {
		return 0, badHeader(header, text, "0 to 60 seconds")
	}
	return n, nil
}

// leaseBlob implements Lease Blob.
func (x *exchange) leaseBlob() error {
	a, err := x.leaseAction()
	if err != nil {
		return err
	}
	// The permission to delete a blob includes breaking its lease, but no other lease action.
	if a.name != "break" && !x.mayReplace() {
		return &failure{403, "AuthorizationPermissionMismatch", fmt.Sprintf(`the SAS token has the permissions %q, but the lease action %s requires "w"`, x.grant.Permissions, a.name)}
	}
	p, err := x.store.ChangeLease(x.r.Context(), x.ref, func(p *store.Properties) (lease.Lease, error) {
		if x.conditions("").checkRead(p) != nil {
			return p.Lease, errCondition
		}
		return a.apply(p.Lease, x.now())
	})
	if err != nil {
		return x.leaseFailure(err)
	}
	x.tag(&p)
	x.answerLease(a, p.Lease)
	return nil
}

// leaseContainer implements Lease Container. A container's lease guards only its deletion.
func (x *exchange) leaseContainer() error {
	a, err := x.leaseAction()
	if err != nil {
		return err
	}
	c, err := x.store.Container(x.ref.Container)
	if err != nil {
		return err
	}
	if x.conditions("").checkRead(&store.Properties{Modified: c.Modified}) != nil {
		return errCondition
	}
	l, err := x.store.ChangeContainerLease(x.r.Context(), c.Name, func(l lease.Lease) (lease.Lease, error) { return a.apply(l, x.now()) })
	if err != nil {
		return x.leaseFailure(err)
	}
	x.tagContainer(c)
	x.answerLease(a, l)
	return nil
}

func (x *exchange) answerLease(a leaseAction, l lease.Lease) {
	if a.name == "break" { // The client that breaks a lease must not learn its ID.
		left := max(0, math.Ceil(l.Breaks.Sub(x.now()).Seconds()))
		x.w.Header().Set("x-ms-lease-time", strconv.Itoa(int(left)))
	} else if l.ID != "" {
		x.w.Header().Set("x-ms-lease-id", l.ID)
	}
	x.answer(a.status)
}

// leaseFields describe a lease in response headers and in listings.
type leaseFields struct {
	LeaseStatus   string
	LeaseState    lease.State
	LeaseDuration string `xml:",omitempty"`
}

func (x *exchange) leaseFields(l lease.Lease) leaseFields {
	f := leaseFields{LeaseStatus: "unlocked", LeaseState: l.State(x.now())}
	if f.LeaseState.Locked() {
		f.LeaseStatus = "locked"
	}
	if f.LeaseState == lease.Leased {
		if f.LeaseDuration = "fixed"; l.Duration == lease.Infinite {
			f.LeaseDuration = "infinite"
		}
	}
	return f
}

// describeLease sets the response headers that describe a lease.
func (x *exchange) describeLease(l lease.Lease) {
	f, h := x.leaseFields(l), x.w.Header()
	h.Set("x-ms-lease-status", f.LeaseStatus)
	h.Set("x-ms-lease-state", string(f.LeaseState))
	if f.LeaseDuration != "" {
		h.Set("x-ms-lease-duration", f.LeaseDuration)
	}
}

// checkLeaseRead returns an error if the request has a lease ID that is not that of an active l.
func (x *exchange) checkLeaseRead(l lease.Lease) error {
	return x.leaseFailure(l.CheckRead(x.leaseID, x.now()))
}

// checkLeaseWrite is like checkLeaseRead, but also requires the ID if l is active.
func (x *exchange) checkLeaseWrite(l lease.Lease) error {
	return x.leaseFailure(l.CheckWrite(x.leaseID, x.now()))
}
