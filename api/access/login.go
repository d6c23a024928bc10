package access

import (
	"context"
	"encoding/base32"
	"fmt"
	"net/http"
	"strconv"
	"strings"
	"time"

	"github.com/gemello/gemello/api/rest"
	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/internal/users"
)

// A login gives the command line a session of a person, in three steps that can reach different nodes:
//
//  1. gemello login gets a secret and a code, and prints the code. Nothing is stored, so strangers
//     cannot fill a table. The code is a keyed hash of the secret.
//  2. The person confirms the code in the console, which stores the code like that of a sign-in link.
//  3. gemello login presents the secret, and gets a bearer token. The code alone obtains nothing.
const (
	// loginPrefix begins the token of a login.
	loginPrefix = "gemello_login_"
	// loginHead is the number of characters of a code that depend on the secret, with five bits each.
	// The hash has a key, so a secret that fits somebody's code can only be searched by asking the hub.
	loginHead = 12
	// loginCheck is the number of characters that follow. They reveal a typing mistake or an old code.
	loginCheck = 4
)

// loginAlphabet leaves out I, L, O and U, which are easily misread.
const loginAlphabet = "0123456789ABCDEFGHJKMNPQRSTVWXYZ"

var errNoSignOn = fmt.Errorf("%w: this hub has no single sign-on; set oidc.issuer, or use a user's secret with --token-file", device.ErrArgument)

func (g *Gate) loginRoutes() []rest.Route {
	route := func(path, name string, handle func(context.Context, *rest.Call) error) rest.Route {
		return rest.Route{Method: "POST", Path: path, Name: name, Right: users.SignedIn, Group: rest.NoDevices, Handle: handle}
	}
	return []rest.Route{
		route("login/start", "start_login", g.startLogin),
		route("login/confirm", "confirm_login", g.confirmLogin),
		route("login/finish", "finish_login", g.finishLogin),
	}
}

func (g *Gate) loginText(purpose, text string, length int) string {
	return base32.NewEncoding(loginAlphabet).EncodeToString(g.mac(purpose, text))[:length]
}

// checkOf returns the end of a code that was created in the same minute as at.
func (g *Gate) checkOf(head string, at time.Time) string {
	return g.loginText("login check", head+strconv.FormatInt(at.Unix()/60, 10), loginCheck)
}

// headOf returns the head of a typed code, or false if the code is mistyped or has expired.
func (g *Gate) headOf(typed string) (string, bool) {
	code := strings.NewReplacer("-", "", " ", "", "O", "0", "I", "1", "L", "1").Replace(strings.ToUpper(strings.TrimSpace(typed)))
	if len(code) != loginHead+loginCheck {
		return "", false
	}
	head, now := code[:loginHead], g.Now()
	for age := -time.Minute; age <= codeFor; age += time.Minute { // another node's clock may be ahead
		if g.checkOf(head, now.Add(-age)) == code[loginHead:] {
			return head, true
		}
	}
	return "", false
}

func (g *Gate) startLogin(_ context.Context, c *rest.Call) error {
	if g.o.SignOn == nil {
		return errNoSignOn
	}
	secret, err := g.randomText()
	if err != nil {
		return err
	}
	head, now := g.loginText("login", secret, loginHead), g.Now()
	code := strings.Join([]string{head[:4], head[4:8], head[8:], g.checkOf(head, now)}, "-")
	return c.Reply(http.StatusCreated, rest.Marshal(struct {
		Secret  string `json:"secret"`
		Code    string `json:"code"`
		Console string `json:"console"`
		Seconds int    `json:"expiresInSeconds"`
	}{secret, code, g.o.SignOn.Console, int(codeFor / time.Second)}))
}

// confirmLogin is only for people. Local users have a secret for the command line, and their sessions
// must not be able to create a credential that works elsewhere.
func (g *Gate) confirmLogin(ctx context.Context, c *rest.Call) error {
	var in struct{ Code string }
	if err := c.Decode(maxSignIn, &in); err != nil {
		return err
	}
	if g.o.SignOn == nil {
		return errNoSignOn
	}
	id, ok := g.identify(c.R)
	if !ok {
		return errSessionOver
	}
	if !isPerson(id.Name) || id.kind != credentialSession {
		return g.refuse("login_by_user", fmt.Errorf("%w: only a person who has signed in to the console with single sign-on can confirm a login; other users pass their secret to commands with --token-file", rest.ErrForbidden))
	}
	if err := g.limitWrites(users.User{Name: id.Name}); err != nil { // also for an admin, because it limits guesses
		return err
	}
	head, ok := g.headOf(in.Code)
	if !ok {
		return g.refuse("login_code", fmt.Errorf("%w: this code is mistyped or has expired; check the code, or run gemello login again", device.ErrArgument))
	}
	g.catchUp(ctx)
	if !g.signIns.addOnce(hashID("login", head), signIn{Code: true, User: id.Name, Credential: id.credential, Expires: g.Now().Add(handOverFor), parent: id.session}) {
		return fmt.Errorf("%w: this code has already been confirmed; run gemello login again", rest.ErrConflict)
	}
	g.share(ctx)
	return c.Empty(http.StatusNoContent)
}

func (g *Gate) finishLogin(ctx context.Context, c *rest.Call) error {
	var in struct{ Secret string }
	if err := c.Decode(maxSignIn, &in); err != nil {
		return err
	}
	if g.o.SignOn == nil {
		return errNoSignOn
	}
	token, err := g.randomText()
	if err != nil {
		return err
	}
	token = loginPrefix + token
	code, session := hashID("login", g.loginText("login", in.Secret, loginHead)), loginID(token)
	s, state := g.signIns.redeem(code, session)
	if state == codeUnknown {
		return c.Empty(http.StatusNoContent)
	}
	if u, ok := g.userOf(s.User, s.Credential); state == codeGood && ok {
		if expires, ok := g.begin(ctx, c, session, identity{User: u, credential: s.Credential, kind: credentialLogin}, code); ok {
			g.begun.WithLabelValues("code").Inc()
			g.Log.Info("signed in with gemello login", "user", u.Name, "address", c.Audit.Address)
			out := g.describe(u)
			out.Token, out.Expires = token, expires
			return c.Reply(http.StatusCreated, rest.Marshal(out))
		}
	}
	g.Failed(c, "", "login")
	return g.refuse("login_over", unauthorized("this login has expired or has already been used; run gemello login again"))
}

// loginID returns the ID of the session that a bearer token stands for, or "" for another kind of token.
func loginID(token string) string {
	if !strings.HasPrefix(token, loginPrefix) {
		return ""
	}
	return hashID("token", token)
}
