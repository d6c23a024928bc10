// Package password seals the registry passwords in the deployment of an edge device.
//
// A deployment is part of a twin, and a twin is copied to many places: the device log, the twin
// history, change events, query results and the console. Masking the password in each of those
// places would leave it exposed in any place that was forgotten, and a client that reads a twin and
// writes it back would replace the password with the mask. So [Seal] replaces the password with its
// ciphertext before the first write, and the ciphertext serves as the mask everywhere. A value that
// is already sealed passes through unchanged.
//
// Anyone who can deploy can copy a sealed password, or change the address beside it. So a password is
// sealed together with the host of its registry. [OpenDesired] restores the password for the module
// $edgeAgent only if the merged twin still names that host. A gateway seals the passwords again, with
// its own key, before it stores the twin.
//
// The format is described in docs/internals/formats/sealed.md.
package password
