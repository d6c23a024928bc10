// Package rest contains what every HTTP API of the hub shares.
//
//   - A [Call] is one request and its response. It reads bodies of limited size and writes JSON.
//   - An [EventWriter] answers a call with server-sent events.
//   - A [Surface] runs the handlers of one API. It applies the timeout, recovers from panics,
//     renders errors and records metrics.
//   - [Classify] maps every error to a [Failure]: an HTTP status, an error code and a text. The text
//     of an error that is not in the table goes only to the log.
//   - A [Route] declares an operation of the admin API and the right that it requires, so that a
//     part of that API can have its own package.
package rest
