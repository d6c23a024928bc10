// Package providertest is an OpenID Connect provider for tests. It signs in whomever the test names,
// without asking, and can issue the wrong tokens that a real provider never would.
package providertest
