// Package profiles serves the Go runtime's profiles and execution traces below /debug/pprof, in the
// formats that `go tool pprof` and `go tool trace` read. The caller checks the user's rights.
//
// The package does not use net/http/pprof, because importing that package registers unprotected
// handlers on http.DefaultServeMux. One of them also returns the command line, which can contain
// secrets.
package profiles
