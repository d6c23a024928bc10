package sas

import (
	"errors"
	"fmt"
	"net/netip"
	"net/url"
	"strings"
	"time"
)

// ErrRefused is what every error of this package is that a client caused.
var ErrRefused = errors.New("access denied")

// Grant is what a signature permits.
type Grant struct {
	Container, Blob string // no Blob: all of the container; no Container: all of the account
	Permissions     string // letters of Azure's: r read, w write, c create, d delete, l list, a add
	Expires         time.Time
	// Headers replace those of a download: rscc, rscd, rsce, rscl and rsct.
	Headers map[string]string
	// Binding is signed text that the endpoint has to check with every request; "" for none.
	Binding string
	// kinds are what an account's signature is for: s service, c containers, o blobs.
	kinds string
}

// May reports whether the grant has one of the letters, for something of a kind.
func (g *Grant) May(letters, kind string) bool {
	return strings.ContainsAny(g.Permissions, letters) && (g.kinds == "" || strings.Contains(g.kinds, kind))
}

// version is what own signatures name. Azure's, Azurite's and the SDKs' of many years know it.
const version = "2021-08-06"

// bindingPrefix marks the value of rscc, the Cache-Control header of downloads, as a Binding.
//
// Storage SDKs rebuild a URL from the parameters that they know, so a parameter of our own would be
// lost. All of them keep rscc. Endpoints that know no bindings accept it too, unlike si, so uploads
// go on during a rolling upgrade.
const bindingPrefix = "x-upload."

// Query signs for one blob, or for a container when the grant has no blob. The text begins with
// a question mark: SDKs of devices append it to an address as it is. The caller makes sure
// that no field has a line feed (see checkFields).
func (k Key) Query(g Grant) string {
	q := url.Values{}
	q.Set("sv", version)
	q.Set("sr", "b")
	if g.Blob == "" {
		q.Set("sr", "c")
	}
	q.Set("se", g.Expires.UTC().Format(time.RFC3339))
	q.Set("sp", g.Permissions)
	q.Set("spr", "https")
	if g.Binding != "" {
		q.Set("rscc", bindingPrefix+g.Binding)
	}
	q.Set("sig", k.sign(serviceText(q, k.Account, g.Container, g.Blob)))
	return "?" + q.Encode()
}

// Verify checks the signature in a query for a container and one of several blobs: a name can
// come in more ways than one, and the signature tells which it is. Blobs is empty for a request
// about the container itself.
func (k Key) Verify(q url.Values, container string, blobs []string, from netip.Addr, now time.Time) (*Grant, error) {
	if err := checkFields(q, container); err != nil {
		return nil, err
	}
	// A plus sign that the client did not escape has been decoded as a space.
	signature := strings.ReplaceAll(q.Get("sig"), " ", "+")
	g := &Grant{Container: container, Permissions: q.Get("sp")}
	switch {
	case q.Has("skoid"), q.Has("si"):
		return nil, fmt.Errorf("%w: user delegation signatures and stored access policies are not supported; sign with the account key", ErrRefused)
	case q.Has("ss"):
		if !k.verify(accountText(q, k.Account), signature) || !strings.Contains(q.Get("ss"), "b") {
			return nil, errSignature
		}
		g.Container, g.kinds = "", q.Get("srt")
		if g.kinds == "" {
			return nil, errSignature
		}
	case q.Get("sr") == "c":
		if !k.verify(serviceText(q, k.Account, container, ""), signature) {
			return nil, errSignature
		}
	case q.Get("sr") == "b":
		for _, b := range blobs {
			if b != "" && !strings.Contains(b, "\n") && k.verify(serviceText(q, k.Account, container, b), signature) {
				g.Blob = b
				break
			}
		}
		if g.Blob == "" {
			return nil, errSignature
		}
	default:
		return nil, fmt.Errorf("%w: the signed resource sr=%.10q is not supported; use b (blob) or c (container)", ErrRefused, q.Get("sr"))
	}
	g.Headers = answerHeaders(q)
	if binding, ok := strings.CutPrefix(q.Get("rscc"), bindingPrefix); ok {
		g.Binding = binding
		delete(g.Headers, "Cache-Control")
	}
	return g, g.limits(q, from, now)
}

var errSignature = fmt.Errorf("%w: the signature is invalid or was created for a different resource", ErrRefused)

// startSkew is how far the clock may be ahead on which a signature was made.
const startSkew = 5 * time.Minute

// limits checks what a signature says about time and place.
func (g *Grant) limits(q url.Values, from netip.Addr, now time.Time) error {
	var err error
	if g.Expires, err = parseTime(q.Get("se")); err != nil {
		return fmt.Errorf("%w: invalid expiry time (se): %w", ErrRefused, err)
	}
	if !now.Before(g.Expires) {
		return fmt.Errorf("%w: the signature expired at %s; request a new signed URL", ErrRefused, g.Expires.Format(time.RFC3339))
	}
	if st := q.Get("st"); st != "" {
		start, err := parseTime(st)
		if err != nil {
			return fmt.Errorf("%w: invalid start time (st): %w", ErrRefused, err)
		}
		if now.Add(startSkew).Before(start) {
			return fmt.Errorf("%w: the signature is not valid until %s", ErrRefused, start.Format(time.RFC3339))
		}
	}
	if ip := q.Get("sip"); ip != "" && !inRange(ip, from) {
		return fmt.Errorf("%w: the signature does not allow requests from %s", ErrRefused, from)
	}
	return nil
}

// inRange reads sip: an address, or the first and the last of some.
func inRange(ip string, from netip.Addr) bool {
	first, last, isRange := strings.Cut(ip, "-")
	a, err := netip.ParseAddr(first)
	b := a
	if isRange && err == nil {
		b, err = netip.ParseAddr(last)
	}
	from = from.Unmap()
	return err == nil && a.Compare(from) <= 0 && from.Compare(b) <= 0
}

// parseTime reads the forms that Azure allows, which are signed as they are.
func parseTime(s string) (time.Time, error) {
	for _, form := range []string{time.RFC3339Nano, "2006-01-02T15:04Z07:00", time.DateOnly} {
		if t, err := time.Parse(form, s); err == nil {
			return t, nil
		}
	}
	return time.Time{}, fmt.Errorf("%.40q is not a time such as 2026-01-02T03:04:05Z", s)
}

func answerHeaders(q url.Values) map[string]string {
	var h map[string]string
	for key, name := range map[string]string{
		"rscc": "Cache-Control", "rscd": "Content-Disposition", "rsce": "Content-Encoding", "rscl": "Content-Language", "rsct": "Content-Type",
	} {
		if v := q.Get(key); v != "" {
			if h == nil {
				h = make(map[string]string)
			}
			h[name] = v
		}
	}
	return h
}
