package access

import (
	"cmp"
	"context"
	"fmt"
	"net/http"
	"slices"
	"strings"
	"time"

	"github.com/gemello/gemello/api/rest"
	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/internal/users"
)

const (
	// maxSignIn limits the body of a sign-in.
	maxSignIn = 8 << 10
	// randomBytes is the size of a code, a cookie and a key: too many bits to guess.
	randomBytes = 16
)

// Routes returns the routes for signing in and for managing users.
func (g *Gate) Routes() []rest.Route {
	return slices.Concat([]rest.Route{
		{Method: "POST", Path: "sign-in-codes", Name: "create_sign_in_code", Right: users.SignedIn, Group: rest.NoDevices, Handle: g.createCode},
		{Method: "POST", Path: "session", Name: "sign_in", Right: users.SignedIn, Group: rest.NoDevices, Handle: g.signIn},
		{Method: "GET", Path: "session", Name: "get_session", Right: users.SignedIn, Group: rest.NoDevices, Handle: g.getSession},
		{Method: "DELETE", Path: "session", Name: "sign_out", Right: users.SignedIn, Group: rest.NoDevices, Handle: g.signOut},
	}, g.loginRoutes(), g.userRoutes())
}

// WithoutCredential returns the handler of a call that has no credential, or has it in the body. The
// caller runs that handler without calling [Gate.Admit]. For all other calls, it returns nil.
func (g *Gate) WithoutCredential(c *rest.Call) func(context.Context, *rest.Call) error {
	if c.R.Method != http.MethodPost || !c.Word(1, "v1") {
		return nil
	}
	isLogin := g.o.SignOn != nil && len(c.Path) == 4 && c.Word(2, "login")
	switch {
	case len(c.Path) == 3 && c.Word(2, "session"):
		c.Operation = "sign_in"
		return g.signIn
	case isLogin && c.Word(3, "start"):
		c.Operation = "start_login"
		return g.startLogin
	case isLogin && c.Word(3, "finish"):
		c.Operation = "finish_login"
		return g.finishLogin
	}
	return nil
}

// createCode creates the code of a sign-in link, which signs in as the caller. A console session cannot
// create a code: a script that got into a page could take the code and sign in elsewhere.
func (g *Gate) createCode(ctx context.Context, c *rest.Call) error {
	id, ok := g.identify(c.R)
	if !ok {
		return errRevoked
	}
	if id.kind == credentialSession {
		return g.refuse("code_by_session", fmt.Errorf("%w: creating a sign-in link requires the admin token or a user's secret; run gemello console", rest.ErrForbidden))
	}
	if err := g.limitWrites(id.User); err != nil {
		return err
	}
	code, err := g.randomText()
	if err != nil {
		return err
	}
	entry := g.signInOf(id)
	entry.Code = true
	expires := g.signIns.add(hashID("code", code), entry)
	if expires.IsZero() {
		return errLoginOver
	}
	g.share(ctx)
	return c.Reply(http.StatusCreated, rest.Marshal(struct {
		Code    string    `json:"code"`
		Expires time.Time `json:"expires"`
	}{code, expires}))
}

// signIn begins a session for the code of a link, the admin token or a user's secret.
func (g *Gate) signIn(ctx context.Context, c *rest.Call) error {
	var in struct{ Code, Token, User, Secret string }
	if err := c.Decode(maxSignIn, &in); err != nil {
		return err
	}
	secret := cmp.Or(in.Token, in.Secret)
	if (in.Code == "") == (secret == "") || in.Token != "" && in.Secret != "" {
		return fmt.Errorf(`%w: the request body must be {"user":"…","secret":"…"}, {"code":"…"} with the code from the link that gemello console prints, or {"token":"…"} with the admin token`, device.ErrArgument)
	}
	g.offerSignOn(c)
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
			g.Failed(c, "", "throttled")
			return g.refuse("guesses", tooMany(fmt.Sprintf("%d sign-ins from this address have failed", maxGuesses), wait))
		}
	}
	var id identity
	name, shown := strings.TrimSpace(in.User), "secret"
	if secret != "" {
		id, err = g.checkSecret(ctx, name, secret)
	} else {
		name, shown = "", "code"
		id, err = g.checkCode(ctx, code, session)
	}
	if err != nil {
		g.Failed(c, g.knownName(name), shown)
		return err
	}
	if wait == 0 {
		g.guesses.forgive(from)
	}
	if secret != "" { // a code was counted when it was created
		code = ""
		if err := g.limitWrites(id.User); err != nil {
			return err
		}
	}
	expires, ok := g.begin(ctx, c, session, id, code)
	if !ok {
		return g.refuseCode(codeUsed)
	}
	g.begun.WithLabelValues(id.kind).Inc()
	g.Log.Info("signed in to the console", "user", id.Name, "by", id.kind, "address", c.Audit.Address)
	http.SetCookie(c.W, sessionCookie(c.R, cookie))
	out := g.describe(id.User)
	out.Key, out.Expires = key, expires
	return c.Reply(http.StatusCreated, rest.Marshal(out))
}

// begin stores and audits a new session, and returns when it expires. If the session comes from a code,
// begin returns false if another node has just redeemed that code, or an admin has signed the user out.
func (g *Gate) begin(ctx context.Context, c *rest.Call, session string, id identity, code string) (time.Time, bool) {
	s := g.signInOf(id)
	s.Login, s.parent, s.Began = id.kind == credentialLogin, code, g.Now().UTC().Truncate(time.Second)
	if from := c.Remote(); from.IsValid() {
		s.Address = from.Unmap().WithZone("").String()
	}
	expires := g.signIns.add(session, s)
	if expires.IsZero() {
		return expires, false
	}
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), storeTimeout) // for both writes together
	defer cancel()
	g.share(ctx)
	if code != "" {
		if _, state := g.signIns.redeem(code, session); state == codeUsed {
			g.signIns.remove(session)
			return time.Time{}, false
		}
	}
	by := c.Audit
	by.Actor, by.Credential = id.Name, id.kind
	g.successes.add(device.Audit{Actor: id.Name}, by, s.kind()+" role="+string(id.Role), g.signIns.elapsed())
	if ctx.Err() == nil { // otherwise the log is unavailable, and Run writes the line
		g.successes.flush(ctx, g.o.Store)
	}
	return expires, true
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
	writes := &g.writes
	if isPerson(u.Name) { // a limiter has room for only so many names
		writes = &g.writesOfPeople
	}
	if wait := writes.take(ownerOf(u.Name), g.signIns.elapsed()); wait > 0 {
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
	Token      string        `json:"token,omitempty"`
	Actor      string        `json:"actor"`
	Person     string        `json:"person,omitempty"`
	Expires    time.Time     `json:"expires,omitzero"`
	Role       users.Role    `json:"role"`
	Topics     []string      `json:"topics,omitempty"`
	Devices    string        `json:"devices,omitempty"`
	Rights     []users.Right `json:"rights"`
	Operations []string      `json:"operations"`
}

func (g *Gate) describe(u users.User) sessionJSON {
	return sessionJSON{Actor: u.Name, Person: labelOf(u.Name), Role: u.Role, Topics: u.Topics, Devices: u.Devices, Rights: u.Rights(), Operations: g.o.Operations(u)}
}

// getSession describes the caller. Only a console session or a login has an expiry time.
func (g *Gate) getSession(_ context.Context, c *rest.Call) error {
	out := g.describe(c.User)
	id, _ := g.identify(c.R)
	if s, ok := g.signIns.session(id.session); ok {
		out.Expires = s.Expires
	}
	return c.Reply(http.StatusOK, rest.Marshal(out))
}

// signOut ends the session of the request, if the request has one.
func (g *Gate) signOut(ctx context.Context, c *rest.Call) error {
	session := sessionID(c.R)
	if token, _ := bearerToken(c.R); c.Audit.Credential == credentialLogin {
		session = loginID(token)
	}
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
