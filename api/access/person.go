package access

import (
	"context"
	"crypto/hmac"
	"crypto/sha256"
	"encoding/hex"
	"fmt"
	"net/http"
	"regexp"
	"strconv"
	"strings"
	"time"

	"github.com/gemello/gemello/api/rest"
	"github.com/gemello/gemello/internal/users"
)

// SignOn connects a Gate to an identity provider. All fields are required.
//
// A person who signs in through the provider has no account. The person's sessions instead carry a
// credential that names the rule which admitted the person, and the time of the sign-in. Every request
// looks the rule up again, and checks the time. Sign-in links and logins copy the credential, so
// nothing that derives from a sign-in can outlast it. An older node finds no account with the
// person's name, and so refuses the session.
type SignOn struct {
	// Session is how long a sign-in at the provider lasts.
	Session time.Duration
	// Console is the URL of the console to which the provider returns.
	Console string
	// Key is a secret that all nodes share.
	Key [sha256.Size]byte
	// Rights returns a user without a name who has the rights of a rule. It returns false if the
	// configuration no longer has the rule.
	Rights func(rule string) (users.User, bool)
	// Handles selects the requests that Serve answers, which need no credential.
	Handles func(*http.Request) bool
	// Serve leads a browser to the provider and back, and then calls [Gate.Welcome].
	Serve func(context.Context, *Gate, *rest.Call) error
}

// HeaderSignOn is set in the responses with status 401 if people can use single sign-on.
const HeaderSignOn = "x-gemello-sso"

const (
	// personPrefix begins the name of every person. The name of a local user has no colon.
	personPrefix = "sso:"
	maxLabel     = 64
	// handOverFor is how long a program has to redeem a code that it is waiting for.
	handOverFor = 2 * time.Minute
)

// notInLabel matches what could pass for other characters, or disturb a log line or a terminal.
var notInLabel = regexp.MustCompile(`[^A-Za-z0-9._@+-]`)

// PersonName returns the user name of a person, such as sso:ana@example.com:1f0c5a7e93b2d846. The last
// part identifies the person. The middle part only helps readers, and is the first of the labels that
// needs no characters replaced, or else the first label.
func PersonName(issuer, subject string, labels ...string) string {
	label := ""
	for _, l := range labels {
		if l != "" && !notInLabel.MatchString(l) {
			label = l
			break
		} else if label == "" {
			label = l
		}
	}
	if label == "" {
		label = subject
	}
	label = notInLabel.ReplaceAllString(label, "_")
	id := sha256.Sum256([]byte(issuer + "\n" + subject))
	return personPrefix + label[:min(len(label), maxLabel)] + ":" + hex.EncodeToString(id[:8])
}

func isPerson(name string) bool { return strings.HasPrefix(name, personPrefix) }

// labelOf returns the readable part of a person's name, or "" for a local user.
func labelOf(name string) string {
	tail, ok := strings.CutPrefix(name, personPrefix)
	if !ok {
		return ""
	}
	label, _, _ := strings.Cut(tail, ":")
	return label
}

// ownerOf returns the key under which a user's sign-ins are counted. For a person it leaves out the
// label, which people can often change at the provider.
func ownerOf(name string) string {
	if !isPerson(name) {
		return name
	}
	return personPrefix + name[strings.LastIndexByte(name, ':')+1:]
}

// Welcome records that the provider has vouched for a person whom a rule admits. It returns a code with
// which the console begins the session. attempt identifies the visit to the provider, and works once.
func (g *Gate) Welcome(ctx context.Context, name, rule, attempt string) (code string, err error) {
	if err := g.limitWrites(users.User{Name: name}); err != nil {
		return "", err
	}
	// If two nodes accept the same attempt at once, they return the same code, which only one can redeem.
	code = hex.EncodeToString(g.mac("sign-on", attempt)[:randomBytes])
	now := g.Now()
	s := signIn{Code: true, User: name, Credential: rule + "@" + strconv.FormatInt(now.UnixMilli(), 10), Expires: now.Add(handOverFor)}
	g.catchUp(ctx)
	if !g.signIns.addOnce(hashID("code", code), s) {
		return "", g.refuse("code_used", unauthorized("this sign-in has already been used; sign in again"))
	}
	g.signIns.removeOtherNames(name)
	g.share(ctx)
	return code, nil
}

// personOf returns the person who has a credential, and when that credential ends. It returns false
// if the credential is no longer valid.
func (g *Gate) personOf(name, credential string) (u users.User, ends time.Time, ok bool) {
	rule, since, _ := strings.Cut(credential, "@")
	millis, err := strconv.ParseInt(since, 10, 64)
	if g.o.SignOn == nil || !isPerson(name) || err != nil {
		return u, ends, false
	}
	ends = time.UnixMilli(millis).Add(g.o.SignOn.Session)
	if u, ok = g.o.SignOn.Rights(rule); !ok || !g.Now().Before(ends) {
		return users.User{}, ends, false
	}
	u.Name = name
	return u, ends, true
}

// signInOf returns the entry for a new session or code of a user.
func (g *Gate) signInOf(id identity) signIn {
	_, ends, _ := g.personOf(id.Name, id.credential) // zero for a local user
	return signIn{User: id.Name, Credential: id.credential, Expires: ends, parent: id.session}
}

// offerSignOn tells a client whose request may be refused that it can use single sign-on.
func (g *Gate) offerSignOn(c *rest.Call) {
	if g.o.SignOn != nil {
		c.W.Header().Set(HeaderSignOn, "on")
	}
}

// mac returns a value that only the nodes of this hub can compute.
func (g *Gate) mac(purpose, text string) []byte {
	m := hmac.New(sha256.New, g.o.SignOn.Key[:])
	fmt.Fprintf(m, "%s\n%s", purpose, text)
	return m.Sum(nil)
}
