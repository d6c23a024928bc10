//go:build unix

package hub

import (
	"log/slog"

	"golang.org/x/sys/unix"
)

// ConfineProcess takes from the process what a node never needs and a fault could
// misuse: files that others may read, core files, which would hold its keys, and,
// where the system knows that, new rights by starting a program that has them.
func ConfineProcess(logger *slog.Logger) {
	unix.Umask(0o077)
	if err := unix.Setrlimit(unix.RLIMIT_CORE, &unix.Rlimit{}); err != nil {
		logger.Warn("cannot disable core dumps, so a crash may write keys to a core file; run the node with ulimit -c 0", "err", err)
	}
	if err := refuseNewRights(); err != nil {
		logger.Debug("cannot prevent the process from gaining privileges through other programs", "err", err)
	}
}
