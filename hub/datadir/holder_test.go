package datadir

import (
	"fmt"
	"io"
	"os"
	"testing"
)

// holdEnv makes the test binary hold a data directory instead of running tests, because the lock
// works between processes.
const holdEnv = "GEMELLO_TEST_HOLD_DATA"

// holdDataDir is another process: it holds the directory until its standard input ends.
func holdDataDir(dir string) int {
	d, err := Open(dir)
	if err != nil {
		fmt.Println(err)
		return 1
	}
	defer d.Close()
	fmt.Println("held")
	_, _ = io.Copy(io.Discard, os.Stdin)
	return 0
}

func TestMain(m *testing.M) {
	if dir := os.Getenv(holdEnv); dir != "" {
		os.Exit(holdDataDir(dir))
	}
	os.Exit(m.Run())
}
