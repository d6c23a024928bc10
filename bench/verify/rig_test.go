package verify

import (
	"context"
	"path/filepath"
	"testing"

	"github.com/gemello/gemello/internal/dev/testbuild"
)

// buildAndStartLog builds the binary and starts a log of the test's own, which
// nodes with the options returned share.
func buildAndStartLog(t *testing.T, ctx context.Context) (o *Options, address string) {
	t.Helper()
	if testing.Short() {
		t.Skip("slow: runs in make test-all")
	}
	o = &Options{Dir: t.TempDir(), Binary: testbuild.Program(t)}
	log, address, err := StartLog(ctx, o, filepath.Join(o.Dir, "log-data"))
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(log.Kill)
	return o, address
}
