package api

import (
	"context"
	"fmt"
	"net"
	"net/http"
	"strings"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/gemello/gemello/device"
)

const (
	// headerSession carries the key of a session.
	headerSession = "x-gemello-session"
	// maxSignIn bounds the body of a sign-in.
	maxSignIn = 8 << 10

	credentialToken   = "token"
	credentialSession = "session"
)

// signIns is what the console's pages sign in by.
type signIns struct {
	started  time.Time
	codes    signInCodes
	sessions sessionTable
	guesses  guesses
	begun    *prometheus.CounterVec
}

func newSignIns(now time.Time, r prometheus.Registerer) (*signIns, error) {
	s := &signIns{started: now, begun: prometheus.NewCounterVec(prometheus.CounterOpts{
		Name: "gemello_api_sessions_total", Help: "Sign-ins to the console, by the credential used: code or token.",
	}, []string{"credential"})}
	if r != nil {
		if err := r.Register(s.begun); err != nil {
			return nil, err
		}
	}
	return s, nil
}

// elapsed is the time since the start by the monotonic clock.
func (a *Admin) elapsed() time.Duration { return a.now().Sub(a.signIns.started) }

// refusal is an answer that says how to get in. The table of errors tells nobody why a
// credential was refused.
type refusal struct{ failure }

func (r *refusal) Error() string { return r.text }

func (r *refusal) Unwrap() error {
	if r.status == http.StatusUnauthorized {
		return ErrUnauthorized
	}
	return nil
}

// refuse counts a refusal and returns it.
func (a *Admin) refuse(reason string, f failure) error {
	_ = a.deny(reason) // it is the same error for all
	return &refusal{f}
}

func unauthorized(text string) failure {
	return failure{status: http.StatusUnauthorized, name: "IotHubUnauthorizedAccess", text: text}
}

func forbidden(text string) failure {
	return failure{status: http.StatusForbidden, name: "Forbidden", text: text}
}

// tell answers with a refusal.
func (r *refusal) tell(c *call) error {
	r.writeHeader(c.w.Header())
	return c.reply(r.status, r.adminShape(r.text, c.requestID))
}

func (a *Admin) sessionRoutes() []adminRoute {
	type methods = map[string]adminOperation
	return []adminRoute{
		{"sign-in-codes", false, methods{"POST": {"create_sign_in_code", a.createSignInCode}}},
		{"session", false, methods{
			"POST":   {"sign_in", a.signIn},
			"GET":    {"get_session", a.getSession},
			"DELETE": {"sign_out", a.signOut},
		}},
	}
}

// signsIn reports whether a call is the only one that needs no credential.
func (c *call) signsIn() bool {
	return c.r.Method == http.MethodPost && len(c.path) == 3 && c.word(1, "v1") && c.word(2, "session")
}

// expiry is a moment of the monotonic clock by the wall clock as it is set at present.
func (a *Admin) expiry(until time.Duration) time.Time {
	return a.now().Add(until - a.elapsed()).UTC().Truncate(time.Second)
}

// createSignInCode makes what is behind the # of a link. A session may not: a script that
// got into a page would carry the code away, and sign in elsewhere.
func (a *Admin) createSignInCode(_ context.Context, c *call) error {
	if c.audit.Credential != credentialToken {
		return a.refuse("code_by_session", forbidden("creating a sign-in link requires the admin token; run gemello console"))
	}
	code, err := a.newSecret()
	if err != nil {
		return err
	}
	at := a.elapsed()
	a.signIns.codes.add(code, at)
	return c.reply(http.StatusCreated, marshal(struct {
		Code    string    `json:"code"`
		Expires time.Time `json:"expires"`
	}{code, a.expiry(at + codeFor)}))
}

// signIn begins a session for a code or the admin token.
func (a *Admin) signIn(_ context.Context, c *call) error {
	var in struct{ Code, Token string }
	if err := c.decode(maxSignIn, &in); err != nil {
		return err
	}
	if (in.Code == "") == (in.Token == "") {
		return fmt.Errorf(`%w: the request body must be {"code":"…"} with the code from the link that gemello console prints, or {"token":"…"} with the admin token`, device.ErrArgument)
	}
	cookie, err := a.newSecret()
	if err != nil {
		return err
	}
	key, err := a.newSecret()
	if err != nil {
		return err
	}
	at, from := a.elapsed(), guesser(c.remote())
	if wait := a.signIns.guesses.take(from, at); wait > 0 {
		wait = (wait + time.Second - 1).Truncate(time.Second)
		return a.refuse("guesses", failure{status: http.StatusTooManyRequests, name: "ThrottlingException", wait: wait,
			text: fmt.Sprintf("%d sign-ins from this address have failed within a minute; try again in %ds", maxGuesses, wait/time.Second)})
	}
	by := "code"
	if in.Token != "" {
		by = credentialToken
		if !a.isToken(in.Token) {
			return a.refuse("sign_in_token", unauthorized("the admin token is incorrect; copy it from the file admin.token in the node's data directory"))
		}
	} else if err := a.redeem(in.Code, at); err != nil {
		return err
	}
	a.signIns.guesses.forgive(from)
	a.signIns.sessions.begin(cookie, key, at)
	a.signIns.begun.WithLabelValues(by).Inc()
	a.log.Info("signed in to the console", "by", by, "address", c.audit.Address)
	http.SetCookie(c.w, sessionCookie(c.r, cookie))
	return c.reply(http.StatusCreated, marshal(struct {
		Key     string    `json:"key"`
		Actor   string    `json:"actor"`
		Expires time.Time `json:"expires"`
	}{key, adminActor, a.expiry(at + sessionFor)}))
}

// redeem uses a code, or says what is wrong with it.
func (a *Admin) redeem(code string, at time.Duration) error {
	switch a.signIns.codes.redeem(strings.TrimSpace(code), at) {
	case codeGood:
		return nil
	case codeUsed:
		return a.refuse("code_used", unauthorized("this sign-in link has already been used; run gemello console to get a new link"))
	case codeOld:
		return a.refuse("code_old", unauthorized(fmt.Sprintf("this sign-in link has expired after %d minutes; run gemello console to get a new link", codeFor/time.Minute)))
	}
	return a.refuse("code_unknown", unauthorized("this sign-in link is not valid, possibly because the node has restarted; run gemello console to get a new link"))
}

// getSession says who is signed in until when. The admin token has no end.
func (a *Admin) getSession(_ context.Context, c *call) error {
	out := struct {
		Actor   string     `json:"actor"`
		Expires *time.Time `json:"expires,omitempty"`
	}{Actor: c.audit.Actor}
	if s := a.enter(c); s != nil {
		defer a.signIns.sessions.leave(s, a.elapsed())
		expires := a.expiry(s.until)
		out.Expires = &expires
	}
	return c.reply(http.StatusOK, marshal(out))
}

// signOut ends the session of the request, if it has one.
func (a *Admin) signOut(_ context.Context, c *call) error {
	if s := a.enter(c); s != nil {
		a.signIns.sessions.remove(s)
	}
	gone := sessionCookie(c.r, "")
	gone.MaxAge = -1
	http.SetCookie(c.w, gone)
	return c.empty(http.StatusNoContent)
}

// sessionCookie makes the cookie of a session. It is named after the port, since a browser
// has one set of cookies for all ports of a host. It has no end of its own: the browser's
// clock may be wrong.
//
// A proxy may take the encryption off. The browser tells by Origin what it speaks.
func sessionCookie(r *http.Request, value string) *http.Cookie {
	return &http.Cookie{
		Name: sessionCookieName(r), Value: value, Path: "/", HttpOnly: true, SameSite: http.SameSiteStrictMode,
		Secure: r.TLS != nil || strings.HasPrefix(r.Header.Get("Origin"), "https://"),
	}
}

// sessionCookieName takes the port that the browser knows, which is another than the
// listener's at the near end of a tunnel.
func sessionCookieName(r *http.Request) string {
	if _, port, err := net.SplitHostPort(r.Host); err == nil {
		return "gemello-" + port
	}
	return "gemello"
}

// enter returns the session whose two halves a request shows, nil if there is none.
func (a *Admin) enter(c *call) *session {
	key := c.r.Header.Get(headerSession)
	cookie, err := c.r.Cookie(sessionCookieName(c.r))
	if err != nil || key == "" {
		return nil
	}
	return a.signIns.sessions.enter(cookie.Value, key, a.elapsed())
}

// showsSession reports whether a request has any half of a session.
func showsSession(r *http.Request) bool {
	_, err := r.Cookie(sessionCookieName(r))
	return err == nil || r.Header.Get(headerSession) != ""
}

// during has answers without an end go on until the session ends. The function that it
// returns has to be called when the request was answered.
func (a *Admin) during(s *session, c *call) (leave func()) {
	request := c.r
	ctx, cancel := context.WithTimeout(request.Context(), s.until-a.elapsed())
	stop := context.AfterFunc(s.over, cancel)
	c.r = request.WithContext(ctx)
	return func() {
		stop()
		cancel()
		c.r = request // whose context tells whether the client is still there
		a.signIns.sessions.leave(s, a.elapsed())
	}
}
