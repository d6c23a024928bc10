package lint

import (
	"fmt"
	"go/ast"
	"slices"
	"strings"
)

// ownSockets are the packages that may open sockets on the machine's network directly.
var ownSockets = []string{
	"internal/sockets",
	// These have a default that their callers replace.
	"hub/listen", "persistence/eventlog", "persistence/logserver", "features/provisioning/hubs", "edge/uplink",
	// These belong to a real process or machine.
	"cmd/gemello/servecmd", "edge/docker", "edge/workload",
	// These are workloads and test tools, as are the packages whose names end in "test".
	"bench/...", "test/...", "examples/...", "internal/cutnet", "internal/freeport", "internal/dev/pgserver", "internal/relay", "internal/dev/s3server",
}

// Sockets checks that the product listens and dials through internal/sockets. A simulation cannot
// see or cut any other socket, and its clock stops while a goroutine waits on one.
func Sockets(t *Tree) []string {
	var out []string
	for _, f := range t.Files {
		if f.Test || strings.HasSuffix(f.Package, "test") || matchesAny(ownSockets, f.Package) {
			continue
		}

		// A net.Dialer holds the timeouts and guards that internal/sockets applies.
		passesDialer := slices.ContainsFunc(f.AST.Imports, func(i *ast.ImportSpec) bool { return strings.HasSuffix(i.Path.Value, `/internal/sockets"`) })
		ast.Inspect(f.AST, func(n ast.Node) bool {
			e, ok := n.(*ast.SelectorExpr)
			if !ok {
				return true
			}

			dialsDirectly := f.selects(e, "net", "Dialer") && !passesDialer
			if f.opensSocket(e) || dialsDirectly {
				out = append(out, fmt.Sprintf("%s: %s bypasses the node's network: take a sockets.Network as an option, and use internal/sockets", t.at(n), e.Sel.Name))
			}
			return true
		})
	}
	return out
}

func (f *File) opensSocket(e *ast.SelectorExpr) bool {
	return f.selects(e, "net", "Listen", "ListenConfig", "ListenPacket", "ListenTCP", "ListenUDP", "Dial", "DialTCP", "DialTimeout", "DialUDP") ||
		f.selects(e, "crypto/tls", "Listen", "Dial", "Dialer", "DialWithDialer") ||
		f.selects(e, "net/http", "DefaultClient", "Get", "Head", "Post", "PostForm", "ListenAndServe", "ListenAndServeTLS")
}
