// Package sso is the feature that lets people sign in through an OpenID Connect provider
// (docs/guides/single-sign-on.md).
//
//   - provider talks to the identity provider, and verifies its tokens.
//   - flow leads a browser to the provider and back, and maps a person's claim to rights.
//   - providertest is a provider for tests, which can issue wrong tokens.
//
// Sessions and the routes of gemello login are in api/access. The commands are in cmd/gemello/accesscmd,
// the configuration keys in hub/config/oidc.go, and the pages in the console.
package sso
