package flow

import (
	"crypto/subtle"
	"encoding/base64"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"strings"
	"time"

	"github.com/gemello/gemello/api/rest"
	"github.com/gemello/gemello/features/sso/provider"
)

const (
	// stateFor is how long a person has to sign in at the provider.
	stateFor = 15 * time.Minute
	// stateContext keeps other sealed values from passing for a state. It includes the state's version.
	stateContext = "sso state 1"
	// randomBytes is the size of a cookie, a nonce and a verifier.
	randomBytes = 32
	// maxPlace limits the console address in a state, because providers limit the length of a URL.
	maxPlace = 512
)

// state is what the callback must know about the start of a sign-in.
type state struct {
	provider.Attempt
	Browser string `json:"browser"` // the value of the browser's cookie
	Place   string `json:"place"`   // see placeOf
	Expires int64  `json:"expires"` // in Unix seconds
}

// newState returns the state for a new sign-in. A browser keeps its cookie, so that two of its tabs can
// sign in at the same time.
func (f *Flow) newState(s *rest.Surface, r *http.Request, place string) (state, error) {
	var random [3]string
	for i := range random {
		b := make([]byte, randomBytes)
		if _, err := io.ReadFull(s.Random, b); err != nil {
			return state{}, fmt.Errorf("cannot generate a random value: %w", err)
		}
		random[i] = base64.RawURLEncoding.EncodeToString(b)
	}
	st := state{provider.Attempt{Nonce: random[0], Verifier: random[1]}, random[2], place, s.Now().Add(stateFor).Unix()}
	if old, err := r.Cookie(f.cookie("").Name); err == nil && len(old.Value) == len(st.Browser) {
		st.Browser = old.Value
	}
	return st, nil
}

func (f *Flow) seal(st state) (string, error) {
	sealed, err := f.o.Sealer.Seal(rest.Marshal(st), stateContext)
	if err != nil {
		return "", fmt.Errorf("cannot seal the state of a sign-in: %w", err)
	}
	return base64.RawURLEncoding.EncodeToString(sealed), nil
}

// openState returns the state of a callback, if this hub has given that state to this browser.
func (f *Flow) openState(r *http.Request, now time.Time) (st state, err error) {
	b, err := base64.RawURLEncoding.DecodeString(r.URL.Query().Get("state"))
	if err == nil {
		b, err = f.o.Sealer.Open(b, stateContext)
	}
	if err != nil || json.Unmarshal(b, &st) != nil {
		return state{}, errors.New("this sign-in did not begin at this hub; begin it in the console")
	}
	if now.Unix() >= st.Expires {
		return state{}, fmt.Errorf("this sign-in has taken more than %d minutes; sign in again", stateFor/time.Minute)
	}
	cookie, err := r.Cookie(f.cookie("").Name)
	if err != nil || subtle.ConstantTimeCompare([]byte(cookie.Value), []byte(st.Browser)) != 1 {
		return state{}, errors.New("this sign-in began in another browser, or the browser has not kept its cookie; allow cookies, and sign in again")
	}
	return st, nil
}

// cookie returns the cookie that ties a sign-in to a browser. Without that tie, an attacker could have a
// victim's browser complete the attacker's sign-in. The cookie is not strict, because it must arrive with
// the redirect from the provider's site.
func (f *Flow) cookie(value string) *http.Cookie {
	c := &http.Cookie{Name: "gemello-sso", Value: value, Path: "/", HttpOnly: true, SameSite: http.SameSiteLaxMode, MaxAge: int(stateFor / time.Second)}
	if f.callback.Scheme == "https" {
		c.Name, c.Secure = "__Host-"+c.Name, true // the prefix keeps other hosts of the domain from setting it
	}
	return c
}

// placeOf returns the console address to open after the sign-in, such as /devices for #/devices. The
// result only ever becomes part of a fragment, so it cannot lead to another site.
func placeOf(target string) (place string, err error) {
	if target == "" || target == "/" {
		return "", nil
	}
	place, ok := strings.CutPrefix(strings.TrimPrefix(target, "/"), "#")
	if !ok || !strings.HasPrefix(place, "/") || strings.ContainsFunc(place, func(r rune) bool { return r <= ' ' || r > '~' }) {
		return "", errors.New("the address to return to is not a page of this console; begin the sign-in in the console")
	}
	if len(place) > maxPlace {
		return "", nil
	}
	return place, nil
}
