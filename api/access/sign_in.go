package access

import (
	"cmp"
	"context"
	"crypto/sha256"
	"encoding/hex"
	"fmt"
	"io"
	"net"
	"net/http"
	"strings"
	"time"

	"github.com/gemello/gemello/api/rest"
	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/users"
)

// A session has two halves, and a request needs both: a cookie, which scripts cannot read, and a
// key, which the page sends in a header.
//
//   - The cookie alone is not enough. Browsers send it to every port of the host, so another
//     service there receives it, and pages of that service can make requests that carry it.
//   - The key alone is not enough. A script that got into the page could take it and use it
//     elsewhere.
const (
	// headerSession carries the key of a session.
	headerSession = "x-gemello-session"
	// maxSignIn limits the body of a sign-in.
	maxSignIn = 8 << 10
	// randomBytes is the size of a code, a cookie and a key: too many bits to guess.
	randomBytes = 16
)

// Routes returns the routes for signing in and for managing users.
func (g *Gate) Routes() []rest.Route {
	return append([]rest.Route{
		{Method: "POST", Path: "sign-in-codes", Name: "create_sign_in_code", Right: users.SignedIn, Group: rest.NoDevices, Handle: g.createCode},
		{Method: "POST", Path: "session", Name: "sign_in", Right: users.SignedIn, Group: rest.NoDevices, Handle: g.SignIn},
		{Method: "GET", Path: "session", Name: "get_session", Right: users.SignedIn, Group: rest.NoDevices, Handle: g.getSession},
		{Method: "DELETE", Path: "session", Name: "sign_out", Right: users.SignedIn, Group: rest.NoDevices, Handle: g.signOut},
	}, g.userRoutes()...)
}

// IsSignIn reports whether a call is the only one that has its credential in the body. The caller
// passes that call to [Gate.SignIn] without calling [Gate.Admit].
func IsSignIn(c *rest.Call) bool {
	return c.R.Method == http.MethodPost && len(c.Path) == 3 && c.Word(1, "v1") && c.Word(2, "session")
}

// createCode creates the code of a sign-in link, which signs in as the caller. A session cannot
// create a code: a script that got into a page could take the code and sign in elsewhere.
func (g *Gate) createCode(ctx context.Context, c *rest.Call) error {
	id, ok := g.identify(c.R)
	if !ok {
		return errRevoked
	}
	if id.session != "" {
		return g.refuse("code_by_session", fmt.Errorf("%w: creating a sign-in link requires the admin token or a user's secret; run gemello console", rest.ErrForbidden))
	}
	if err := g.limitWrites(id.User); err != nil {
		return err
	}
	code, err := g.randomText()
	if err != nil {
		return err
	}
	expires := g.signIns.add(hashID("code", code), signIn{Code: true, User: id.Name, Credential: id.credential})
	g.share(ctx)
	return c.Reply(http.StatusCreated, rest.Marshal(struct {
		Code    string    `json:"code"`
		Expires time.Time `json:"expires"`
	}{code, expires}))
}

// SignIn begins a session for the code of a link, the admin token or a user's secret.
func (g *Gate) SignIn(ctx context.Context, c *rest.Call) error {
	var in struct{ Code, Token, User, Secret string }
	if err := c.Decode(maxSignIn, &in); err != nil {
		return err
	}
	secret := cmp.Or(in.Token, in.Secret)
	if (in.Code == "") == (secret == "") || in.Token != "" && in.Secret != "" {
		return fmt.Errorf(`%w: the request body must be {"user":"…","secret":"…"}, {"code":"…"} with the code from the link that gemello console prints, or {"token":"…"} with the admin token`, device.ErrArgument)
	}
	cookie, err := g.randomText()
	if err != nil {
		return err
	}
	key, err := g.randomText()
	if err != nil {
		return err
	}
	session, from := hashID(cookie, key), guesser(c.Remote())
	code := hashID("code", strings.TrimSpace(in.Code))
	wait := g.guesses.take(from, g.signIns.elapsed())
	if wait > 0 {
		// A valid link still works, or a stranger could lock out everybody behind the same proxy.
		if _, state := g.signIns.redeem(code, session); state != codeGood {
			return g.refuse("guesses", tooMany(fmt.Sprintf("%d sign-ins from this address have failed", maxGuesses), wait))
		}
	}
	var id identity
	if secret != "" {
		id, err = g.checkSecret(ctx, strings.TrimSpace(in.User), secret)
	} else {
		id, err = g.checkCode(ctx, code, session)
	}
	if err != nil {
		return err
	}
	if wait == 0 {
		g.guesses.forgive(from)
	}
	if secret != "" { // a code was counted when it was created
		if err := g.limitWrites(id.User); err != nil {
			return err
		}
	}
	expires := g.signIns.add(session, signIn{User: id.Name, Credential: id.credential})
	g.share(ctx)
	if secret == "" {
		if _, state := g.signIns.redeem(code, session); state == codeUsed { // on another node, at the same time
			g.signIns.remove(session)
			return g.refuseCode(state)
		}
	}
	g.begun.WithLabelValues(id.kind).Inc()
	g.Log.Info("signed in to the console", "user", id.Name, "by", id.kind, "address", c.Audit.Address)
	http.SetCookie(c.W, sessionCookie(c.R, cookie))
	out := g.describe(id.User)
	out.Key, out.Expires = key, expires
	return c.Reply(http.StatusCreated, rest.Marshal(out))
}

// checkSecret authenticates a sign-in with the admin token or a user's secret.
func (g *Gate) checkSecret(ctx context.Context, name, secret string) (identity, error) {
	id, ok := g.bySecret(name, secret)
	if !ok && users.LooksLikeSecret(strings.TrimSpace(secret)) && g.catchUp(ctx) {
		id, ok = g.bySecret(name, secret)
	}
	switch {
	case ok:
		return id, nil
	case name == "" && !users.LooksLikeSecret(strings.TrimSpace(secret)): // a mistyped secret may look like anything
		return id, g.refuse("sign_in_token", unauthorized("this is neither a user's secret nor the admin token; copy the whole secret, or the token from the file admin.token in the node's data directory"))
	case name == users.TokenName:
		return id, g.refuse("sign_in_token", unauthorized("the admin token is incorrect; copy it from the file admin.token in the node's data directory"))
	}
	return id, g.refuse("sign_in_secret", unauthorized("the user name or the secret is incorrect; if you have lost the secret, ask an admin to run gemello user rotate"))
}

// checkCode redeems a code for a session, and returns the identity of the code's creator.
func (g *Gate) checkCode(ctx context.Context, code, session string) (identity, error) {
	s, state := g.signIns.redeem(code, session)
	if state == codeUnknown && g.catchUp(ctx) {
		s, state = g.signIns.redeem(code, session)
	}
	if state != codeGood {
		return identity{}, g.refuseCode(state)
	}
	u, ok := g.userOf(s.User, s.Credential)
	if !ok {
		return identity{}, g.refuseCode(codeUnknown)
	}
	return identity{User: u, credential: s.Credential, kind: "code"}, nil
}

func (g *Gate) refuseCode(state codeState) error {
	const remedy = "; run gemello console to get a new link"
	switch state {
	case codeUsed:
		return g.refuse("code_used", unauthorized("this sign-in link has already been used"+remedy))
	case codeOld:
		return g.refuse("code_old", unauthorized(fmt.Sprintf("this sign-in link has expired after %d minutes", codeFor/time.Minute)+remedy))
	}
	return g.refuse("code_unknown", unauthorized("this sign-in link is not valid"+remedy))
}

// limitWrites limits how often a user who is not an admin signs in or creates a link. Both write
// to the hub's settings, where a constant stream of writes would hold up real changes.
func (g *Gate) limitWrites(u users.User) error {
	if u.May(users.Administer) {
		return nil
	}
	if wait := g.writes.take(u.Name, g.signIns.elapsed()); wait > 0 {
		return g.refuse("sign_ins", tooMany(fmt.Sprintf("user %q has signed in or created a sign-in link %d times", u.Name, maxWrites), wait))
	}
	return nil
}

// share stores a change to the sign-ins for the other nodes. If that fails, the change is still in
// effect on this node, and Run stores it later.
func (g *Gate) share(ctx context.Context) {
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), storeTimeout)
	defer cancel()
	if err := g.signIns.flush(ctx); err != nil {
		g.Log.Warn("cannot store a console sign-in or sign-out; it applies only to this node until the log is available", "err", err)
	}
}

// sessionJSON tells a client who it is and what it may do.
type sessionJSON struct {
	Key        string        `json:"key,omitempty"`
	Actor      string        `json:"actor"`
	Expires    time.Time     `json:"expires,omitzero"`
	Role       users.Role    `json:"role"`
	Topics     []string      `json:"topics,omitempty"`
	Devices    string        `json:"devices,omitempty"`
	Rights     []users.Right `json:"rights"`
	Operations []string      `json:"operations"`
}

func (g *Gate) describe(u users.User) sessionJSON {
	return sessionJSON{Actor: u.Name, Role: u.Role, Topics: u.Topics, Devices: u.Devices, Rights: u.Rights(), Operations: g.o.Operations(u)}
}

// getSession describes the caller. Only a console session has an expiry time.
func (g *Gate) getSession(_ context.Context, c *rest.Call) error {
	out := g.describe(c.User)
	if s, ok := g.signIns.session(sessionID(c.R)); ok && c.Audit.Credential == credentialSession {
		out.Expires = s.Expires
	}
	return c.Reply(http.StatusOK, rest.Marshal(out))
}

// signOut ends the session of the request, if the request has one.
func (g *Gate) signOut(ctx context.Context, c *rest.Call) error {
	session := sessionID(c.R)
	if _, ok := g.signIns.session(session); ok {
		g.signIns.remove(session)
		g.review()
		g.share(ctx)
	}
	gone := sessionCookie(c.R, "")
	gone.MaxAge = -1
	http.SetCookie(c.W, gone)
	return c.Empty(http.StatusNoContent)
}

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
