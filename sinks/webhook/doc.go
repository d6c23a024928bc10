// Package webhook posts to HTTP servers: the rows of a topic for a webhook sink, and the messages
// of a route for a route's webhook.
//
// A sink (see [NewSink]) posts each row separately and signs it as Standard Webhooks describes.
// docs/reference/sink-webhook.md describes its requests, templates and quiet time, and how a sink
// for alarms joins a burst into few posts.
//
// For a route, each POST request contains a batch of messages as a JSON array. Each item has the
// format of a record at a storage endpoint (azure-iot-wire 9.4), plus an Id field with the
// message's position in the device log. A message may be posted again after a crash or a lost
// response, and then has the same Id.
//
// Any 2xx status accepts a request. The statuses 400, 413, 415 and 422 reject it permanently.
// Any other result is treated as a temporary error.
//
// Loopback, private and link-local addresses are rejected unless Options.Private allows them.
// The check runs after DNS resolution, so a host name cannot be used to reach the node's own
// network. Redirects are followed only to the same host, so the authorization header is never
// sent to another host.
package webhook
