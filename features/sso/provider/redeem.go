package provider

import (
	"context"
	"crypto/subtle"
	"encoding/base64"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"strings"

	"github.com/coreos/go-oidc/v3/oidc"
	"golang.org/x/oauth2"
)

// ErrToken means that the provider's ID token is not valid for this sign-in.
var ErrToken = errors.New("the identity provider's token is not valid")

// Attempt has the random values of one visit to the provider.
type Attempt struct {
	Nonce    string `json:"nonce"`    // ties the ID token to the attempt
	Verifier string `json:"verifier"` // ties the code to the attempt (PKCE)
}

// Person is whom the provider has vouched for.
type Person struct {
	Subject string
	// Labels are the names that the provider has for the person, the best one first.
	Labels []string
	// Values are the values of Options.Claim.
	Values []string
	// Claim is Options.Claim as the provider has sent it, or nil.
	Claim any
}

// AuthURL returns the page of the provider at which a person signs in. The provider returns state
// with the code.
func (p *Provider) AuthURL(ctx context.Context, state string, a Attempt) (string, error) {
	d, err := p.discover(ctx)
	if err != nil {
		return "", err
	}
	return d.oauth.AuthCodeURL(state, oidc.Nonce(a.Nonce), oauth2.S256ChallengeOption(a.Verifier)), nil
}

// Redeem exchanges a code for an ID token, verifies the token, and returns the person.
func (p *Provider) Redeem(ctx context.Context, code string, a Attempt) (Person, error) {
	d, err := p.discover(ctx)
	if err != nil {
		return Person{}, err
	}
	ctx = oidc.ClientContext(ctx, p.client)
	tokens, err := d.exchange(ctx, code, a.Verifier)
	if refusal, ok := errors.AsType[*oauth2.RetrieveError](err); ok && !isTemporary(refusal.Response.StatusCode) {
		remedy := "check oidc.client_id, the client secret and oidc.redirect_url"
		if refusal.ErrorCode == "invalid_grant" {
			remedy = "a code works only once, so sign in again"
		}
		return Person{}, &QuotingError{errors.New("the identity provider has refused the code; " + remedy), p.quote(err, code, a.Verifier)}
	} else if err != nil {
		return Person{}, fmt.Errorf("%w: %s", ErrUnavailable, p.quote(err, code, a.Verifier))
	}
	raw, _ := tokens.Extra("id_token").(string)
	subject, fromToken, err := p.verify(ctx, d, raw, a.Nonce)
	if err != nil {
		public := ErrToken
		if isSignedWithSecret(raw) {
			public = fmt.Errorf("%w, because it is signed with the client secret, as in HS256; at the provider, give the application an RSA or ECDSA signing key", ErrToken)
		}
		return Person{}, &QuotingError{public, p.quote(err)}
	}
	return p.personOf(ctx, d, tokens, subject, fromToken)
}

// isTemporary reports whether an HTTP status says nothing about the request itself.
func isTemporary(status int) bool {
	return status >= http.StatusInternalServerError || status == http.StatusTooManyRequests || status == http.StatusRequestTimeout
}

// isSignedWithSecret reports whether the header of a token names an HMAC algorithm.
func isSignedWithSecret(token string) bool {
	encoded, _, _ := strings.Cut(token, ".")
	text, err := base64.RawURLEncoding.DecodeString(encoded)
	var header struct{ Alg string }
	return err == nil && json.Unmarshal(text, &header) == nil && strings.HasPrefix(header.Alg, "HS")
}

// personOf returns the person of a verified ID token. In the code flow, the standard lets a provider keep
// claims out of the token, so personOf asks the UserInfo endpoint for the missing claims.
func (p *Provider) personOf(ctx context.Context, d *discovery, tokens *oauth2.Token, subject string, fromToken claims) (Person, error) {
	name := p.o.Claim
	_, found := lookUp(fromToken, name)
	complete := found && len(fromToken.labels()) > 0 && (name != "email" || fromToken["email_verified"] != nil)
	var fromEndpoint claims
	if !complete && d.UserInfoEndpoint() != "" {
		var err error
		if fromEndpoint, err = userInfo(ctx, d, tokens, subject); err != nil && !found {
			public := fmt.Errorf("the ID token has no claim %q, and the provider's UserInfo endpoint has failed; try again, or add the claim to the ID token", name)
			return Person{}, &QuotingError{public, p.quote(err, tokens.AccessToken)}
		}
	}
	source, other := fromToken, fromEndpoint
	if _, there := lookUp(fromEndpoint, name); there && !found {
		source, other = other, source
	}
	person := Person{Subject: subject, Labels: append(fromToken.labels(), fromEndpoint.labels()...)}
	person.Claim, _ = lookUp(source, name)
	if person.Values, found = source.values(name); found && name == "email" {
		return person, source.checkEmail(other, p.o.TrustEmail)
	}
	return person, source.checkOverage(name)
}

// exchange sends the client secret in the header, and then in the body if the provider does not know
// the client that way. Discovery lists the ways of all clients, but a client may have only one of them.
func (d *discovery) exchange(ctx context.Context, code, verifier string) (*oauth2.Token, error) {
	tokens, err := d.oauth.Exchange(ctx, code, oauth2.VerifierOption(verifier))
	refusal, refused := errors.AsType[*oauth2.RetrieveError](err)
	if !d.bothStyles || !refused || refusal.ErrorCode != "invalid_client" && refusal.Response.StatusCode != http.StatusUnauthorized {
		return tokens, err
	}
	inBody := d.oauth
	inBody.Endpoint.AuthStyle = oauth2.AuthStyleInParams
	if tokens, again := inBody.Exchange(ctx, code, oauth2.VerifierOption(verifier)); again == nil {
		return tokens, nil
	}
	return nil, err // the first attempt may have used up the code, which would hide the cause
}

// verify checks an ID token, and returns its subject and claims. The library checks the algorithm, the
// signature, the issuer, the audience and the time.
func (p *Provider) verify(ctx context.Context, d *discovery, raw, nonce string) (string, claims, error) {
	if raw == "" {
		return "", nil, errors.New("the response has no ID token")
	}
	token, err := d.Verifier(&oidc.Config{ClientID: p.o.ClientID, Now: p.o.Now}).Verify(ctx, raw)
	if err != nil {
		return "", nil, err
	}
	var c claims
	if err := token.Claims(&c); err != nil {
		return "", nil, err
	}
	party, hasParty := c["azp"]
	switch {
	case subtle.ConstantTimeCompare([]byte(token.Nonce), []byte(nonce)) != 1:
		return "", nil, errors.New("its nonce belongs to another sign-in")
	case (hasParty || len(token.Audience) > 1) && party != p.o.ClientID:
		return "", nil, errors.New("it was issued to another client, as its claims aud and azp show")
	case token.Subject == "":
		return "", nil, errors.New("it has no subject")
	}
	return token.Subject, c, nil
}

func userInfo(ctx context.Context, d *discovery, tokens *oauth2.Token, subject string) (claims, error) {
	info, err := d.UserInfo(ctx, oauth2.StaticTokenSource(tokens))
	if err != nil {
		return nil, err
	}
	if info.Subject != subject {
		return nil, errors.New("it describes another subject")
	}
	var c claims
	if err := info.Claims(&c); err != nil {
		return nil, err
	}
	return c, nil
}
