package simhub

import (
	"context"
	"os"
	"path/filepath"
)

// CopyLog kills the log, copies its files, and starts the log again. It returns a function that sets the log
// back to the copy. A single node is killed with its log, whereas the nodes of a cluster keep running.
func (h *Hub) CopyLog(ctx context.Context) (setBack func() error, err error) {
	dir, kill, start := filepath.Join(h.Nodes[0].data, "log"), h.Nodes[0].Kill, h.StartNodes
	if h.Log != nil {
		dir, kill, start = filepath.Join(h.Options.Dir, "log"), func() { h.Log.Kill() }, h.RestartLog
	}
	replace := func(to, from string) error {
		kill()
		if err := os.RemoveAll(to); err != nil {
			return err
		}
		if err := os.CopyFS(to, os.DirFS(from)); err != nil {
			return err
		}
		return start(ctx)
	}
	saved := filepath.Join(h.Options.Dir, "log-copy")
	return func() error { return replace(dir, saved) }, replace(saved, dir)
}
