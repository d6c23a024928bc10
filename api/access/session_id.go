package access

import (
	"crypto/sha256"
	"encoding/hex"
	"fmt"
	"io"
	"net"
	"net/http"
	"strings"
)

// headerSession carries the key of a session.
//
// A session has two halves, and a request needs both: a cookie, which scripts cannot read, and a
// key, which the page sends in a header.
//
//   - The cookie alone is not enough. Browsers send it to every port of the host, so another
//     service there receives it, and pages of that service can make requests that carry it.
//   - The key alone is not enough. A script that got into the page could take it and use it
//     elsewhere.
const headerSession = "x-gemello-session"

// randomText returns a random text of letters and digits. Terminals and mail programs break a link
// at other characters.
func (g *Gate) randomText() (string, error) {
	var b [randomBytes]byte
	if _, err := io.ReadFull(g.Random, b[:]); err != nil {
		return "", fmt.Errorf("cannot generate a random secret: %w", err)
	}
	return hex.EncodeToString(b[:]), nil
}

// hashID returns the ID under which a session or a code is stored. The ID does not reveal the two
// texts, so the time that a lookup takes does not reveal them either.
func hashID(a, b string) string {
	sum := sha256.Sum256([]byte(a + "\n" + b))
	return hex.EncodeToString(sum[:randomBytes])
}

// sessionID returns the ID of the session whose two halves a request has, or "".
func sessionID(r *http.Request) string {
	key := r.Header.Get(headerSession)
	if key == "" {
		return ""
	}
	cookie, err := r.Cookie(sessionCookieName(r))
	if err != nil {
		return ""
	}
	return hashID(cookie.Value, key)
}

// showsSession reports whether a request has any half of a session.
func showsSession(r *http.Request) bool {
	_, err := r.Cookie(sessionCookieName(r))
	return err == nil || r.Header.Get(headerSession) != ""
}

// sessionCookie returns the cookie of a session. The cookie is named after the port, because a
// browser has one set of cookies for all ports of a host. It has no expiry time, because the
// browser's clock may be wrong. A proxy may terminate TLS, so the Origin header also counts when
// deciding whether the connection is secure.
func sessionCookie(r *http.Request, value string) *http.Cookie {
	return &http.Cookie{
		Name: sessionCookieName(r), Value: value, Path: "/", HttpOnly: true, SameSite: http.SameSiteStrictMode,
		Secure: r.TLS != nil || strings.HasPrefix(r.Header.Get("Origin"), "https://"),
	}
}

// sessionCookieName uses the port that the browser knows, which differs from the listener's port
// behind a tunnel.
func sessionCookieName(r *http.Request) string {
	if _, port, err := net.SplitHostPort(r.Host); err == nil {
		return "gemello-" + port
	}
	return "gemello"
}
