package providertest

import (
	"crypto/ed25519"
	"crypto/hmac"
	"crypto/sha256"
	"encoding/base64"
	"encoding/json"
	"maps"
	"net/http"
	"net/http/httptest"
	"net/url"
	"strconv"
	"strings"
	"sync"
	"testing"
	"time"
)

// The only client that the provider knows.
const (
	ClientID     = "hub"
	ClientSecret = "the-client-secret"
)

// Claims are the members of an ID token.
type Claims = map[string]any

// Behavior says how the provider answers. The zero value is a correct provider.
type Behavior struct {
	// Algorithm is none, HS256 (with the client secret as the key), or "unknown key".
	Algorithm string
	// UserInfo is what the UserInfo endpoint returns. If it is nil, the endpoint returns only the subject.
	UserInfo Claims
	// Discovery replaces members of the discovery document.
	Discovery Claims
	// SecretInBody makes the client use client_secret_post instead of client_secret_basic.
	SecretInBody bool
	// TokenStatus makes the token endpoint fail like a proxy that repeats the Authorization header.
	TokenStatus int
	// Down makes every request fail.
	Down bool
}

// Provider is a running provider. Unlike a real one, it accepts a code any number of times.
type Provider struct {
	// Issuer is the provider's URL.
	Issuer string

	t   testing.TB
	now func() time.Time
	key ed25519.PrivateKey

	mu       sync.Mutex // guards the following
	behavior Behavior
	grants   map[string]grant // by code, which is also the access token
}

type grant struct {
	request url.Values
	claims  Claims
}

// Start starts a provider, which ends with the test.
func Start(t testing.TB, now func() time.Time) *Provider {
	p := &Provider{t: t, now: now, key: ed25519.NewKeyFromSeed(make([]byte, ed25519.SeedSize)), grants: map[string]grant{}}
	server := httptest.NewUnstartedServer(http.HandlerFunc(p.serve))
	p.Issuer = "http://" + server.Listener.Addr().String()
	server.Start()
	t.Cleanup(server.Close)
	return p
}

// Behave changes how the provider answers.
func (p *Provider) Behave(b Behavior) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.behavior = b
}

// Authorize does what the provider's sign-in page at authURL does, and returns the URL of the callback.
// The claims replace those of a correct ID token, and nil removes a claim.
func (p *Provider) Authorize(authURL string, claims Claims) string {
	p.t.Helper()
	u, err := url.Parse(authURL)
	if err != nil || u.Scheme+"://"+u.Host+u.Path != p.Issuer+"/auth" {
		p.t.Fatalf("%q is not the provider's sign-in page", authURL)
	}
	q := u.Query()
	if q.Get("response_type") != "code" || q.Get("client_id") != ClientID || q.Get("code_challenge_method") != "S256" || q.Get("nonce") == "" {
		p.t.Fatalf("%q does not ask for a code with PKCE and a nonce", authURL)
	}
	all := Claims{"iss": p.Issuer, "aud": ClientID, "nonce": q.Get("nonce"), "iat": p.now().Unix(), "exp": p.now().Add(5 * time.Minute).Unix()}
	maps.Copy(all, claims)
	maps.DeleteFunc(all, func(_ string, value any) bool { return value == nil })
	p.mu.Lock()
	defer p.mu.Unlock()
	code := "authorization-" + strconv.Itoa(len(p.grants))
	p.grants[code] = grant{q, all}
	return q.Get("redirect_uri") + "?" + url.Values{"code": {code}, "state": {q.Get("state")}}.Encode()
}

func (p *Provider) serve(w http.ResponseWriter, r *http.Request) {
	p.mu.Lock()
	defer p.mu.Unlock()
	status, body := p.answer(r)
	w.Header().Set("Content-Type", "application/json")
	w.WriteHeader(status)
	_ = json.NewEncoder(w).Encode(body) // the hub stops reading a response that is too large
}

func (p *Provider) answer(r *http.Request) (int, Claims) {
	switch {
	case p.behavior.Down:
		return http.StatusBadGateway, Claims{"error": "down"}
	case r.URL.Path == "/.well-known/openid-configuration":
		document := Claims{
			"issuer": p.Issuer, "authorization_endpoint": p.Issuer + "/auth", "token_endpoint": p.Issuer + "/token", "jwks_uri": p.Issuer + "/keys",
			"userinfo_endpoint": p.Issuer + "/userinfo", "id_token_signing_alg_values_supported": []string{"EdDSA", "HS256", "none"},
		}
		maps.Copy(document, p.behavior.Discovery)
		return http.StatusOK, document
	case r.URL.Path == "/keys":
		return http.StatusOK, Claims{"keys": []Claims{{"kty": "OKP", "crv": "Ed25519", "x": encode(p.key[ed25519.SeedSize:])}}}
	case r.URL.Path == "/token" && p.behavior.TokenStatus != 0:
		return p.behavior.TokenStatus, Claims{"message": "proxy01 denies " + r.Header.Get("Authorization")}
	case r.URL.Path == "/token":
		code := r.PostFormValue("code")
		g, challenge := p.grants[code], sha256.Sum256([]byte(r.PostFormValue("code_verifier")))
		id, secret, _ := r.BasicAuth()
		if p.behavior.SecretInBody {
			id, secret = r.PostFormValue("client_id"), r.PostFormValue("client_secret")
		}
		if id != ClientID || secret != ClientSecret {
			return http.StatusUnauthorized, Claims{"error": "invalid_client", "error_description": "wrong secret " + secret}
		}
		if g.request.Get("code_challenge") != encode(challenge[:]) || g.request.Get("redirect_uri") != r.PostFormValue("redirect_uri") {
			return http.StatusBadRequest, Claims{"error": "invalid_grant"}
		}
		return http.StatusOK, Claims{"token_type": "Bearer", "access_token": code, "id_token": p.sign(g.claims)}
	case r.URL.Path == "/userinfo":
		info := Claims{"sub": p.grants[strings.TrimPrefix(r.Header.Get("Authorization"), "Bearer ")].claims["sub"]}
		maps.Copy(info, p.behavior.UserInfo)
		return http.StatusOK, info
	}
	return http.StatusNotFound, nil
}

func (p *Provider) sign(claims Claims) string {
	payload, err := json.Marshal(claims)
	if err != nil {
		p.t.Error(err)
	}
	algorithm, key := p.behavior.Algorithm, p.key
	if algorithm == "unknown key" {
		key = ed25519.NewKeyFromSeed([]byte(strings.Repeat("x", ed25519.SeedSize)))
	}
	if algorithm != "none" && algorithm != "HS256" {
		algorithm = "EdDSA"
	}
	text := encode([]byte(`{"alg":"`+algorithm+`"}`)) + "." + encode(payload)
	switch algorithm {
	case "none":
		return text + "."
	case "HS256":
		m := hmac.New(sha256.New, []byte(ClientSecret))
		m.Write([]byte(text))
		return text + "." + encode(m.Sum(nil))
	}
	return text + "." + encode(ed25519.Sign(key, []byte(text)))
}

func encode(b []byte) string { return base64.RawURLEncoding.EncodeToString(b) }
