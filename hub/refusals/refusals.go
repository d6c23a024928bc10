package refusals

import (
	"container/list"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/netip"
	"strings"
	"sync"
	"time"

	"github.com/gemello/gemello/api"
	"github.com/gemello/gemello/device/issuance"
	"github.com/gemello/gemello/hub/admission"
	"github.com/gemello/gemello/ingest"
)

const (
	maxRefusals = 1000
	// maxRefusalReason bounds the text of one, in bytes.
	maxRefusalReason = 2 << 10
)

// Recent holds the newest refused sign-ins of this node.
//
// Devices try again for ever, so what is equal but for its time is one entry with a
// count. When there are maxRefusals, the oldest goes; but while one address has more than
// half of them, the oldest of that one. So a stranger who tries a thousand ids from one
// place drives out his own entries, and a device with a wrong key is still found. Likewise,
// while more than half of the entries are about clients that stayed connected, the oldest of those goes.
type Recent struct {
	now func() time.Time

	mu        sync.Mutex // guards the following
	entries   *list.List // of *refusalEntry, the newest first
	by        map[refusalKey]*list.Element
	addresses map[netip.Addr]int // entries of each
	crowd     netip.Addr         // the last address that had more than half
	denials   int                // entries about clients that stayed connected
}

// denial is the error of a refusal after which an MQTT client stays connected.
type denial interface {
	error
	// Denied returns "publish" or "subscribe".
	Denied() string
}

// refusalKey is what equal refusals have in common. Their texts may differ in times.
type refusalKey struct {
	client, listener, cause string
	denied                  string // see denial
	address                 netip.Addr
}

type refusalEntry struct {
	refusalKey
	remote netip.AddrPort
	reason string
	time   time.Time
	count  int64

	disconnected, certificate, namesOther bool
}

var _ api.Refusals = (*Recent)(nil)

// New returns an empty list, which reads the time of each refusal from now.
func New(now func() time.Time) *Recent {
	return &Recent{now: now, entries: list.New(), by: map[refusalKey]*list.Element{}, addresses: map[netip.Addr]int{}}
}

// Note remembers a refusal.
func (f *Recent) Note(r ingest.Refusal) {
	reason, next := admission.Explain(&r)
	if len(reason) > maxRefusalReason {
		reason = strings.ToValidUTF8(reason[:maxRefusalReason], "") + "…"
	}
	if next != "" {
		reason += "; " + next
	}
	key := refusalKey{client: r.Client, listener: r.Listener, cause: r.Cause + " " + next, address: r.Remote.Addr().Unmap()}
	if d, ok := errors.AsType[denial](r.Err); ok {
		key.denied = d.Denied()
	}
	now := f.now()
	f.mu.Lock()
	defer f.mu.Unlock()
	at := f.by[key]
	if at == nil {
		if f.entries.Len() >= maxRefusals {
			f.dropLocked()
		}
		at = f.entries.PushFront(&refusalEntry{refusalKey: key})
		f.by[key] = at
		if key.denied != "" {
			f.denials++
		}
		if f.addresses[key.address]++; f.addresses[key.address] > maxRefusals/2 {
			f.crowd = key.address
		}
	}
	f.entries.MoveToFront(at)
	e := at.Value.(*refusalEntry)
	e.remote, e.reason, e.time = r.Remote, reason, now
	e.disconnected = errors.Is(r.Err, ingest.ErrDisconnected)
	e.certificate = errors.As(r.Err, new(issuance.RefusedError))
	e.namesOther = errors.Is(r.Err, ingest.ErrNamesOther)
	e.count++
}

// dropLocked makes room for an entry.
func (f *Recent) dropLocked() {
	at := f.entries.Back()
	if f.addresses[f.crowd] > maxRefusals/2 {
		for at.Value.(*refusalEntry).address != f.crowd {
			at = at.Prev()
		}
	} else if f.denials > maxRefusals/2 {
		for at.Value.(*refusalEntry).denied == "" {
			at = at.Prev()
		}
	}
	e := f.entries.Remove(at).(*refusalEntry)
	delete(f.by, e.refusalKey)
	if e.denied != "" {
		f.denials--
	}
	if f.addresses[e.address]--; f.addresses[e.address] == 0 {
		delete(f.addresses, e.address)
	}
}

// Refusals returns the newest first.
func (f *Recent) Refusals(device string, limit int) []api.RefusedSignIn {
	f.mu.Lock()
	defer f.mu.Unlock()
	list := []api.RefusedSignIn{}
	for at := f.entries.Front(); at != nil && len(list) < limit; at = at.Next() {
		e := at.Value.(*refusalEntry)
		if device != "" && !isClientOf(e.client, device) {
			continue
		}
		r := api.RefusedSignIn{
			Time: e.time.UTC(), Device: e.client, Listener: e.listener, Reason: e.reason, Count: e.count,
			Disconnected: e.disconnected, Denied: e.denied, Certificate: e.certificate, NamesOther: e.namesOther,
		}
		if e.remote.IsValid() {
			r.Address = e.remote.String()
		}
		list = append(list, r)
	}
	return list
}

// isClientOf reports whether a client is the device with this ID, one of its modules, or a device that
// registers under this ID. Registration IDs compare without case.
func isClientOf(client, id string) bool {
	return client == id || strings.HasPrefix(client, id+"/") || strings.EqualFold(client, "registrations/"+strings.TrimPrefix(id, "registrations/"))
}

// NoteSocket remembers a request for a WebSocket that was refused, before any device said
// who it is.
func (f *Recent) NoteSocket(r *http.Request, why error) {
	remote, _ := netip.ParseAddrPort(r.RemoteAddr) // one that can't be read is left out
	f.Note(ingest.Refusal{Listener: "https", Remote: remote, Cause: why.Error(), Err: why})
}

// NoteHandshake remembers a TLS handshake of the HTTPS listener that failed, unless the
// client only went away or fell silent, as those do that look for open ports.
func (f *Recent) NoteHandshake(remote net.Addr, err error) {
	var said *net.OpError
	var passing net.Error
	alert := errors.As(err, &said) && said.Op == "remote error"
	if !alert && (errors.Is(err, io.EOF) || errors.Is(err, io.ErrUnexpectedEOF) || errors.As(err, &passing)) {
		return
	}
	r := ingest.Refusal{Listener: "https", Cause: "tls", Err: fmt.Errorf("TLS handshake: %w", err)}
	r.Remote, _ = netip.ParseAddrPort(remote.String()) // one that can't be read is left out
	f.Note(r)
}
