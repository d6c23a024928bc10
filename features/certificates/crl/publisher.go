package crl

import (
	"context"
	"errors"
	"log/slog"
	"net/http"
	"strconv"
	"strings"
	"sync/atomic"
	"time"

	"github.com/gemello/gemello/device/issuance"
	"github.com/gemello/gemello/features/certificates/castore"
)

// Path is where the HTTPS port serves the lists of all CAs, as PEM.
const Path = "/crl"

// PathOf returns where the HTTPS port serves the list of one CA, as DER.
func PathOf(caID string) string { return Path + "/" + caID + ".crl" }

const (
	// A result is kept for minAge, and a long one for up to maxAge. The time that a build takes
	// says nothing about its cost, because a build waits for partitions during a failover.
	minAge, maxAge = 2 * time.Second, time.Minute
	// maxStale is how long the last lists are served while no new ones can be built.
	maxStale     = time.Hour
	buildTimeout = 20 * time.Second
	writeTimeout = 2 * time.Minute
)

// Options configure a Publisher. All fields are required.
type Options struct {
	CAs      *castore.Store
	Registry Registry
	Logger   *slog.Logger
	Now      func() time.Time
	Elapsed  func() time.Duration // a monotonic clock
}

// Publisher is the HTTP handler of the revocation lists.
type Publisher struct {
	o       Options
	changed atomic.Bool

	turn  chan struct{} // holds a token while a request uses the following fields
	last  *lists
	err   error
	until time.Duration // when to build again
}

// New returns a Publisher.
func New(o Options) *Publisher { return &Publisher{o: o, turn: make(chan struct{}, 1)} }

// Changed makes the next request on this node build new lists.
func (p *Publisher) Changed() { p.changed.Store(true) }

// Handles reports whether a request is for a revocation list.
func Handles(r *http.Request) bool {
	return r.URL.Path == Path || strings.HasPrefix(r.URL.Path, Path+"/")
}

func (p *Publisher) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	if r.Method != http.MethodGet && r.Method != http.MethodHead {
		w.Header().Set("Allow", "GET, HEAD")
		http.Error(w, "use GET to download a CRL", http.StatusMethodNotAllowed)
		return
	}
	l, err := p.current(r.Context())
	switch {
	case errors.Is(err, issuance.ErrNoCA):
		http.Error(w, issuance.ErrNoCA.Error(), http.StatusNotFound)
		return
	case err != nil:
		w.Header().Set("Retry-After", "5")
		http.Error(w, "the CRL is not available; try again, and see the node's log for the cause", http.StatusServiceUnavailable)
		return
	}
	body, kind := l.inPEM, "application/x-pem-file"
	if name, one := strings.CutPrefix(r.URL.Path, Path+"/"); one {
		body, kind = l.byCA[strings.TrimSuffix(name, ".crl")], "application/pkix-crl"
	}
	if body == nil {
		http.Error(w, "the hub has no such CA; "+Path+" has the CRLs of all CAs", http.StatusNotFound)
		return
	}
	w.Header().Set("Content-Type", kind)
	w.Header().Set("Content-Length", strconv.Itoa(len(body)))
	w.Header().Set("Cache-Control", "no-cache")
	// A client that stops reading would keep outdated lists in memory.
	_ = http.NewResponseController(w).SetWriteDeadline(time.Now().Add(writeTimeout)) // not every writer has deadlines
	_, _ = w.Write(body)                                                             // a client that has gone needs no answer
}

// current returns the cached lists, and first builds them if they are due.
func (p *Publisher) current(ctx context.Context) (*lists, error) {
	select {
	case p.turn <- struct{}{}:
		defer func() { <-p.turn }()
	case <-ctx.Done():
		return nil, ctx.Err()
	}
	if p.changed.Swap(false) || p.o.Elapsed() >= p.until || p.lacksCA() {
		// Other clients wait for the result, so the build goes on if this client leaves.
		ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), buildTimeout)
		defer cancel()
		entries := p.refresh(ctx)
		p.until = p.o.Elapsed() + max(minAge, maxAge/MaxEntries*time.Duration(entries))
	}
	if p.err != nil && (p.last == nil || p.o.Now().Sub(p.last.at) > maxStale) {
		return nil, p.err
	}
	return p.last, nil
}

// lacksCA reports whether a CA was created or rotated after the last build, unless that build has failed.
func (p *Publisher) lacksCA() bool {
	cas, err := p.o.CAs.Known()
	if err != nil {
		return false
	}
	return errors.Is(p.err, issuance.ErrNoCA) || p.err == nil && p.last.byCA[cas[0].ID()] == nil
}

// refresh builds new lists, and returns the number of entries that it has read, also after a failure.
func (p *Publisher) refresh(ctx context.Context) (entries int) {
	var next *lists
	cas, err := p.o.CAs.List(ctx)
	if err == nil {
		next, entries, err = build(ctx, cas, p.o.Registry, p.o.Now())
	}
	switch {
	case err == nil:
		p.last = next
	case !errors.Is(err, issuance.ErrNoCA) && (p.err == nil || errors.Is(p.err, issuance.ErrNoCA)):
		p.o.Logger.Warn("cannot build the CRL of device certificates, so other systems get an outdated list or none; the hub still enforces revocations", "err", err)
	}
	p.err = err
	return entries
}
