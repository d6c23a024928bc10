// Package certificatesim is the fault test of the CA for devices, which `gemello verify --certificates` runs.
//
// [Run] starts a cluster of real processes. In the first round a fleet enrolls over EST, and in each
// later round every device renews its short-lived certificate, over EST or MQTT and at a random node.
// Some devices lose the answer or hang up before it comes. Each round kills a node while requests are in
// flight, and one round rotates the CA at that moment.
//
// A device behaves as the manual asks: it keeps its old certificate until the new one has worked. The
// test fails if the hub refuses a certificate that must work, which locks the device out.
//
// Each round also revokes, disables or deletes some devices while they are connected. Five seconds
// later their connections must have ended, and no node may accept or renew their certificates. At the
// end, the hub's list of certificates and its revocation list must agree with what the devices hold.
//
// The package never uses an existing hub.
package certificatesim
