package api

import (
	"context"
	"fmt"
	"net"
	"net/http"
	"strings"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/gemello/gemello/api/rest"
	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/users"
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
func (a *Admin) elapsed() time.Duration { return a.Now().Sub(a.signIns.started) }

// refuse counts a refusal and returns it.
func (a *Admin) refuse(reason string, f rest.Failure) error {
	_ = a.Deny(reason) // it is the same error for all
	return &rest.Refusal{Failure: f}
}

func unauthorized(text string) rest.Failure {
	return rest.Failure{Status: http.StatusUnauthorized, Name: "IotHubUnauthorizedAccess", Text: text}
}

func forbidden(text string) rest.Failure {
	return rest.Failure{Status: http.StatusForbidden, Name: "Forbidden", Text: text}
}

func (a *Admin) sessionRoutes() []adminRoute {
	type methods = map[string]adminOperation
	return []adminRoute{
		{"sign-in-codes", false, methods{"POST": {"create_sign_in_code", users.SignedIn, a.createSignInCode}}},
		{"session", false, methods{
			"POST":   {"sign_in", users.SignedIn, a.signIn},
			"GET":    {"get_session", users.SignedIn, a.getSession},
			"DELETE": {"sign_out", users.SignedIn, a.signOut},
		}},
	}
}

// signsIn reports whether a call is the only one that needs no credential.
func signsIn(c *rest.Call) bool {
	return c.R.Method == http.MethodPost && len(c.Path) == 3 && c.Word(1, "v1") && c.Word(2, "session")
}

// expiry is a moment of the monotonic clock by the wall clock as it is set at present.
func (a *Admin) expiry(until time.Duration) time.Time {
	return a.Now().Add(until - a.elapsed()).UTC().Truncate(time.Second)
}

// createSignInCode makes what is behind the # of a link. A session may not: a script that
// got into a page would carry the code away, and sign in elsewhere.
func (a *Admin) createSignInCode(_ context.Context, c *rest.Call) error {
	if c.Audit.Credential != credentialToken {
		return a.refuse("code_by_session", forbidden("creating a sign-in link requires the admin token; run gemello console"))
	}
	code, err := a.newSecret()
	if err != nil {
		return err
	}
	at := a.elapsed()
	a.signIns.codes.add(code, at)
	return c.Reply(http.StatusCreated, rest.Marshal(struct {
		Code    string    `json:"code"`
		Expires time.Time `json:"expires"`
	}{code, a.expiry(at + codeFor)}))
}

// signIn begins a session for a code or the admin token.
func (a *Admin) signIn(_ context.Context, c *rest.Call) error {
	var in struct{ Code, Token string }
	if err := c.Decode(maxSignIn, &in); err != nil {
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
	at, from := a.elapsed(), guesser(c.Remote())
	if wait := a.signIns.guesses.take(from, at); wait > 0 {
		wait = (wait + time.Second - 1).Truncate(time.Second)
		return a.refuse("guesses", rest.Failure{Status: http.StatusTooManyRequests, Name: "ThrottlingException", Wait: wait,
			Text: fmt.Sprintf("%d sign-ins from this address have failed within a minute; try again in %ds", maxGuesses, wait/time.Second)})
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
	a.Log.Info("signed in to the console", "by", by, "address", c.Audit.Address)
	http.SetCookie(c.W, sessionCookie(c.R, cookie))
	return c.Reply(http.StatusCreated, rest.Marshal(struct {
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
func (a *Admin) getSession(_ context.Context, c *rest.Call) error {
	out := struct {
		Actor   string     `json:"actor"`
		Expires *time.Time `json:"expires,omitempty"`
	}{Actor: c.Audit.Actor}
	if s := a.enter(c); s != nil {
		defer a.signIns.sessions.leave(s, a.elapsed())
		expires := a.expiry(s.until)
		out.Expires = &expires
	}
	return c.Reply(http.StatusOK, rest.Marshal(out))
}

// signOut ends the session of the request, if it has one.
func (a *Admin) signOut(_ context.Context, c *rest.Call) error {
	if s := a.enter(c); s != nil {
		a.signIns.sessions.remove(s)
	}
	gone := sessionCookie(c.R, "")
	gone.MaxAge = -1
	http.SetCookie(c.W, gone)
	return c.Empty(http.StatusNoContent)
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
func (a *Admin) enter(c *rest.Call) *session {
	key := c.R.Header.Get(headerSession)
	cookie, err := c.R.Cookie(sessionCookieName(c.R))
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
func (a *Admin) during(s *session, c *rest.Call) (leave func()) {
	request := c.R
	ctx, cancel := context.WithTimeout(request.Context(), s.until-a.elapsed())
	stop := context.AfterFunc(s.over, cancel)
	c.R = request.WithContext(ctx)
	return func() {
		stop()
		cancel()
		c.R = request // whose context tells whether the client is still there
		a.signIns.sessions.leave(s, a.elapsed())
	}
}
