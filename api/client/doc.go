// Package client calls the admin API of one gemello node over HTTP.
//
// Create a Client with the URL of the node's admin listener and the admin token. Call
// sends and receives JSON, and Request returns the raw response for downloads and
// streams. If the node rejects a request, both return an *Error with the API's error
// code and message.
//
// The package does not find nodes, read files or parse flags; its callers (the gemello
// command and the benchmarks) do. It has no types for the request and response bodies,
// which api/openapi describes.
package client
