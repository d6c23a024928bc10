package workload

import (
	"path/filepath"
	"slices"
	"strings"
)

// Mount says how a driver passes a socket to a module that has a separate view of the file system.
// The driver mounts the directory source at target, and gives the module the returned variables:
// env with the matching IOTEDGE_WORKLOADURI. The two directories are the same unless the path is
// too long for a socket, or has characters that the SDKs would misread in a URI.
func Mount(socket string, env []string) (source, target string, variables []string) {
	const uri = "IOTEDGE_WORKLOADURI="
	source = filepath.Dir(socket)
	target = source
	if len(socket) > MaxSocketPath || strings.Contains(source, ".sock") || strings.ContainsFunc(socket, needsEscape) {
		target = "/run/gemello-workload"
	}
	variables = slices.DeleteFunc(slices.Clone(env), func(v string) bool { return strings.HasPrefix(v, uri) })
	return source, target, append(variables, uri+"unix://"+target+"/"+filepath.Base(socket))
}

func needsEscape(r rune) bool {
	return !('a' <= r && r <= 'z' || 'A' <= r && r <= 'Z' || '0' <= r && r <= '9' || strings.ContainsRune("/._-", r))
}
