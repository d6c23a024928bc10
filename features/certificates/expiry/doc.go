// Package expiry watches when certificates and CAs expire. It exports that as metrics, which name
// no device, and removes a retired CA after its last certificate has expired.
//
// Every node runs a [Watcher], and reports the numbers of the whole hub. A hub without a CA for
// devices does no work here.
package expiry
