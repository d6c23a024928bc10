// Package flow signs a person in to the console through an identity provider.
//
//  1. /sso/start gives the browser a cookie, and redirects it to the provider.
//  2. The provider redirects the browser to /sso/callback, with a code and the state of step 1.
//  3. The callback checks the state against the cookie, has the code verified, and finds the person's
//     entry of oidc.roles.
//  4. The callback redirects the browser to the console with a one-time code, like a sign-in link.
//
// The state is sealed with the hub key and travels with the browser. So any node can answer the callback,
// and nothing is stored until the provider has vouched for a person.
package flow
