// Package plainjson encodes JSON without the escapes for HTML.
//
// Package encoding/json writes each <, > and & as six bytes. That makes a text hard to read, and counts
// against the size limits of twins, states and messages.
package plainjson
