package invariants

import "testing"

// mode is "on" or "off" if the linker's flag -X has set it. Tests turn the assertions on in the programs
// that they start, and benchmarks turn them off.
var mode string

// Enabled reports whether assertions are checked. By default, only test binaries check them.
//
// A build tag would make the answer a constant, but the tests could then not reuse the packages that
// make build has compiled.
func Enabled() bool {
	return mode == "on" || (mode == "" && testing.Testing())
}
