// Package api implements the HTTP APIs for back-end services and operators.
//
// [Service] implements the REST API that Azure's service SDKs use (azure-iot-wire 5), including
// the identity registry and device twins. Clients authenticate with the SAS token of a shared
// access policy.
//
// [Admin] implements the admin API under /api/v1 (docs/reference/admin-api.md). Clients
// authenticate with a bearer token or a console session (package access). Admin also serves /livez, /readyz,
// /healthz and /metrics without authentication.
//
// The table in admin_routes.go has the routes of this package. Other packages declare [rest.Route]
// values: admin_mounts.go adds those that every node needs, such as the routes of pipelines, and those
// of features arrive through [AdminOptions.Routes]. The files in the openapi directory describe them all.
//
// The package accesses the hub only through interfaces that it declares. One table in package rest
// maps every error to an HTTP status, an error code and a body. The size of a request body is
// limited before the body is parsed. The caller sets timeouts on its own http.Server.
//
// The package never logs a secret, a body or a token. It is the only package that decrypts keys
// to return them to an authorized client.
package api
