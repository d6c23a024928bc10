// Package sparkplugtest encodes small Sparkplug B payloads for tests.
package sparkplugtest
