// Package provider is the hub's client of an OpenID Connect provider. It implements the authorization
// code flow with PKCE.
//
// [Provider.AuthURL] returns where to send a browser, and [Provider.Redeem] turns the code that the
// browser brings back into a [Person].
//
// Guarantees:
//
//   - Redeem accepts only an ID token that one of the provider's published keys has signed with an
//     asymmetric algorithm, and that has the right issuer, audience, nonce and time.
//   - Every request to the provider has a timeout and a size limit, and follows no redirect. The number
//     of concurrent requests is limited.
//   - Errors contain neither the client secret nor a code or token.
package provider
