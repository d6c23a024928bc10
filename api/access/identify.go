package access

import (
	"context"
	"crypto/sha256"
	"crypto/subtle"
	"net/http"
	"strings"

	"github.com/gemello/gemello/internal/users"
)

// identify checks the credentials of a request. A session goes before HTTP Basic authentication,
// because a browser also sends the password that a proxy has asked for.
func (g *Gate) identify(r *http.Request) (identity, bool) {
	if token, ok := bearerToken(r); ok {
		if id, ok := g.bySecret("", token); ok {
			return id, true
		}
		if session := loginID(token); session != "" {
			return g.bySession(session, credentialLogin)
		}
	}
	if session := sessionID(r); session != "" {
		if id, ok := g.bySession(session, credentialSession); id.session != "" {
			return id, ok
		}
	}
	if name, secret, ok := r.BasicAuth(); ok && name != "" {
		return g.bySecret(name, secret)
	}
	return identity{}, false
}

// bySession finds the user of a session. If the session exists but its user's credential has ended, it
// returns an identity with the session, and false.
func (g *Gate) bySession(session, kind string) (identity, bool) {
	s, ok := g.signIns.session(session)
	if !ok || s.Login && kind != credentialLogin {
		return identity{}, false
	}
	u, ok := g.userOf(s.User, s.Credential)
	return identity{u, s.Credential, kind, session}, ok
}

// bySecret finds the owner of the admin token or of a user's secret. If name is not empty, the
// owner must have that name.
func (g *Gate) bySecret(name, secret string) (id identity, ok bool) {
	secret = strings.TrimSpace(secret)
	if digest := sha256.Sum256([]byte(secret)); subtle.ConstantTimeCompare(digest[:], g.token[:]) == 1 {
		id, ok = identity{User: users.TokenHolder(), credential: g.tokenID, kind: credentialToken}, true
	} else if a, found := g.users().BySecret(secret); found {
		id, ok = identity{User: a.User, credential: a.ID, kind: credentialSecret}, true
	}
	return id, ok && (name == "" || strings.EqualFold(name, id.Name))
}

// userOf returns a user if that user still has the credential with the given ID.
func (g *Gate) userOf(name, credential string) (users.User, bool) {
	if name == users.TokenName {
		return users.TokenHolder(), credential == g.tokenID
	}
	if isPerson(name) {
		u, _, ok := g.personOf(name, credential)
		return u, ok
	}
	a, ok := g.users().Find(name)
	return a.User, ok && a.ID == credential
}

func (g *Gate) users() *users.Directory {
	if g.o.Store == nil {
		return nil
	}
	return g.o.Store.Users()
}

// mayBeNew reports whether a request has a credential that another node may have just issued.
func mayBeNew(r *http.Request) bool {
	token, _ := bearerToken(r)
	_, password, _ := r.BasicAuth()
	return sessionID(r) != "" || loginID(token) != "" || users.LooksLikeSecret(token) || users.LooksLikeSecret(password)
}

// catchUp waits for the changes of other nodes, because a load balancer can send a client here
// right after another node has issued the client's credential. It returns false without a Store.
func (g *Gate) catchUp(ctx context.Context) bool {
	if g.o.Store == nil {
		return false
	}
	ctx, cancel := context.WithTimeout(ctx, storeTimeout)
	defer cancel()
	g.o.Store.CatchUp(ctx)
	return true
}

func bearerToken(r *http.Request) (token string, ok bool) {
	scheme, token, _ := strings.Cut(r.Header.Get("Authorization"), " ")
	return strings.TrimSpace(token), strings.EqualFold(scheme, "Bearer")
}
