package verify

import (
	"context"
	"os"
	"path/filepath"
	"testing"

	"github.com/gemello/gemello/internal/testbuild"
)

// binaryDir is where the tests build gemello. They share it, so that the binary is linked only once.
var binaryDir string

func TestMain(m *testing.M) {
	var err error
	if binaryDir, err = os.MkdirTemp("", "gemello-sim-"); err != nil {
		panic(err)
	}
	defer os.RemoveAll(binaryDir)
	m.Run()
}

// buildAndStartLog builds the binary and starts a log of the test's own, which
// nodes with the options returned share.
func buildAndStartLog(t *testing.T, ctx context.Context) (o *Options, address string) {
	t.Helper()
	if testing.Short() {
		t.Skip("slow: runs in make test-all")
	}
	o = &Options{Dir: t.TempDir(), Binary: filepath.Join(binaryDir, "gemello")}
	if err := testbuild.Gemello(ctx, o.Binary); err != nil {
		t.Fatal(err)
	}
	log, address, err := StartLog(ctx, o, filepath.Join(o.Dir, "log-data"))
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(log.Kill)
	return o, address
}
