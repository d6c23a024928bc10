// Package headercase recovers how an HTTP/1.1 client spelled the names of its request headers.
//
// Package net/http converts header names to a canonical case before a handler sees them. That
// loses data where a name carries the client's own text, as in the x-ms-meta-NAME headers of Azure
// Storage. A [Recorder] watches the bytes that the server reads from a connection, and puts the
// original spelling back into the parsed header.
package headercase
