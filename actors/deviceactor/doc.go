// Package deviceactor implements the device actor, and the connections that it serves.
package deviceactor
