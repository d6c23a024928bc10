//go:build unix

package hub

import (
	"path/filepath"
	"regexp"
	"strings"
	"testing"
)

func TestANodeRaisesItsFileLimitAndSaysWhatIsMissing(t *testing.T) {
	t.Parallel()
	// The shell's soft limit would not do for the stores; its hard one does.
	node := startProcess(t, filepath.Join(t.TempDir(), "data"), "ulimit -Sn 20 && ulimit -Hn 1500")
	node.kill()
	if log := node.log.String(); !regexp.MustCompile(`files=(1499|1500) `).MatchString(log) || !strings.Contains(log, "ulimit -n 102000") {
		t.Errorf("the log says %s", log)
	}
}
