package provider

import (
	"context"
	"crypto/subtle"
	"errors"
	"fmt"
	"net/http"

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
	select {
	case p.redeeming <- struct{}{}:
		defer func() { <-p.redeeming }()
	case <-ctx.Done():
		return Person{}, fmt.Errorf("%w: too many sign-ins are waiting for it", ErrUnavailable)
	}
	d, err := p.discover(ctx)
	if err != nil {
		return Person{}, err
	}
	ctx = oidc.ClientContext(ctx, p.client)
	tokens, err := d.exchange(ctx, code, a.Verifier)
	if refusal, ok := errors.AsType[*oauth2.RetrieveError](err); ok && refusal.Response.StatusCode < http.StatusInternalServerError {
		remedy := "check oidc.client_id, the client secret and oidc.redirect_url"
		if refusal.ErrorCode == "invalid_grant" {
			remedy = "a code works only once, so sign in again"
		}
		return Person{}, fmt.Errorf("the identity provider has refused the code: %s; %s", p.quote(err, code, a.Verifier), remedy)
	} else if err != nil {
		return Person{}, fmt.Errorf("%w: %s", ErrUnavailable, p.quote(err, code, a.Verifier))
	}
	raw, _ := tokens.Extra("id_token").(string)
	subject, fromToken, err := p.verify(ctx, d, raw, a.Nonce)
	if err != nil {
		return Person{}, fmt.Errorf("%w: %s", ErrToken, p.quote(err))
	}
	values, found := fromToken.values(p.o.Claim)
	person := Person{Subject: subject, Labels: fromToken.labels(), Values: values}
	unfit := fromToken.check(p.o.Claim)
	if found && len(person.Labels) > 0 || d.UserInfoEndpoint() == "" {
		return person, unfit
	}
	// In the code flow, the standard lets a provider keep claims out of the ID token.
	fromEndpoint, err := userInfo(ctx, d, tokens, subject)
	if err != nil && !found {
		return Person{}, fmt.Errorf("the ID token has no claim %q, and the provider's UserInfo endpoint has failed: %s; add the claim to the ID token", p.o.Claim, p.quote(err, tokens.AccessToken))
	}
	if values, there := fromEndpoint.values(p.o.Claim); there && !found {
		person.Values, unfit = values, fromEndpoint.check(p.o.Claim)
	}
	person.Labels = append(person.Labels, fromEndpoint.labels()...)
	return person, unfit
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
