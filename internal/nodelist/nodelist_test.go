//go:build unix

package nodelist

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"sync"
	"testing"
)

func add(t *testing.T, dir string, n Node) (remove func()) {
	t.Helper()
	remove, err := Add(dir, n)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(remove)
	return remove
}

func TestNodesAreListedUntilTheyStop(t *testing.T) {
	dir := filepath.Join(t.TempDir(), "nodes")
	a, b := Node{Data: "/a", PID: 1, Hub: "x"}, Node{Data: "/b", PID: 2, Hub: "y", Demo: "/"}
	removeB, removeA := add(t, dir, b), add(t, dir, a)
	if got := List(dir); !slices.Equal(got, []Node{a, b}) {
		t.Errorf("listed %v", got)
	}
	if info, err := os.Stat(dir); err != nil || info.Mode().Perm() != 0o700 {
		t.Errorf("the directory is not private: %v, %v", info, err)
	}
	removeA()
	if got := List(dir); !slices.Equal(got, []Node{b}) {
		t.Errorf("after one node stopped: listed %v", got)
	}
	removeB()
	if _, err := os.Stat(dir); !os.IsNotExist(err) {
		t.Errorf("the last node left the directory behind: %v", err)
	}
}

// The entry names this process, as if the ID of a killed node had been reused.
func TestAnUnlockedEntryIsStaleWhateverItsProcessID(t *testing.T) {
	dir := t.TempDir()
	stale, other := filepath.Join(dir, "node-1.json"), filepath.Join(dir, "notes.json")
	for _, name := range []string{stale, other} {
		if err := os.WriteFile(name, fmt.Appendf(nil, `{"data":"/a","pid":%d}`, os.Getpid()), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	if err := os.Chmod(dir, 0o700); err != nil {
		t.Fatal(err)
	}
	if got := List(dir); len(got) != 0 {
		t.Errorf("listed %v", got)
	}
	if _, err := os.Stat(stale); !os.IsNotExist(err) {
		t.Errorf("the stale entry was kept: %v", err)
	}
	if _, err := os.Stat(other); err != nil {
		t.Errorf("a file that is not an entry was deleted: %v", err)
	}
}

func TestADirectoryThatOthersCanWriteToIsNotUsed(t *testing.T) {
	dir := filepath.Join(t.TempDir(), "nodes")
	add(t, dir, Node{Data: "/a"})
	if err := os.Chmod(dir, 0o777); err != nil {
		t.Fatal(err)
	}
	if got := List(dir); len(got) != 0 {
		t.Errorf("listed %v", got)
	}
	if _, err := Add(dir, Node{Data: "/b"}); err == nil {
		t.Error("a node was added")
	}
}

func TestAddFailsWithoutLeavingAnythingBehind(t *testing.T) {
	home := t.TempDir()
	for name, tc := range map[string]struct{ dir, data string }{
		"home does not exist":        {filepath.Join(home, "missing", "nodes"), "/a"},
		"home is the data directory": {filepath.Join(home, "nodes"), home},
	} {
		if _, err := Add(tc.dir, Node{Data: tc.data}); err == nil {
			t.Errorf("%s: no error", name)
		}
	}
	if left, _ := os.ReadDir(home); len(left) != 0 {
		t.Errorf("left behind: %v", left)
	}
}

func TestReadersNeverDeleteANodeThatIsStarting(t *testing.T) {
	dir := filepath.Join(t.TempDir(), "nodes")
	const nodes = 20
	var wg sync.WaitGroup
	for i := range nodes {
		wg.Go(func() { List(dir) })
		wg.Go(func() {
			remove, err := Add(dir, Node{Data: fmt.Sprint("/", i)})
			if err != nil {
				t.Error(err)
				return
			}
			t.Cleanup(remove)
		})
	}
	wg.Wait()
	if got := List(dir); len(got) != nodes {
		t.Errorf("listed %d of %d nodes", len(got), nodes)
	}
}

func TestDir(t *testing.T) {
	home := t.TempDir()
	for _, tc := range []struct {
		env  map[string]string
		want string
	}{
		{nil, ""},
		{map[string]string{"HOME": ""}, ""},
		{map[string]string{"HOME": "relative"}, ""},
		{map[string]string{"HOME": home}, filepath.Join(home, ".gemello-nodes")},
		{map[string]string{"HOME": home, DirVariable: "/elsewhere"}, "/elsewhere"},
		{map[string]string{"HOME": home, DirVariable: ""}, ""},
	} {
		if got := Dir(func(name string) (string, bool) { v, ok := tc.env[name]; return v, ok }); got != tc.want {
			t.Errorf("%v: got %q, want %q", tc.env, got, tc.want)
		}
	}
}

func TestTheDirectoryGoesWithTheLastStaleEntry(t *testing.T) {
	dir := filepath.Join(t.TempDir(), "nodes")
	if err := os.Mkdir(dir, 0o700); err != nil {
		t.Fatal(err)
	}
	if err := os.WriteFile(filepath.Join(dir, "node-1.json"), []byte(`{"data":"/a"}`), 0o600); err != nil {
		t.Fatal(err)
	}
	List(dir)
	if _, err := os.Stat(dir); !os.IsNotExist(err) {
		t.Errorf("the empty directory was kept: %v", err)
	}
}
