package nodelist

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
)

// DirVariable is the environment variable that overrides the directory of the list.
// An empty value turns the list off.
const DirVariable = "GEMELLO_NODES_DIR"

// Off is the environment entry that keeps a child process out of the list. Benchmarks and
// fault tests set it, so that the user's commands never find their nodes.
const Off = DirVariable + "="

// Node is an entry of the list.
type Node struct {
	Data string `json:"data"` // absolute path of the data directory
	PID  int    `json:"pid"`
	Hub  string `json:"hub"`
	// Demo is the directory of a demo with several nodes. It is empty for other nodes.
	Demo string `json:"demo,omitempty"`
}

// Dir returns the directory of the current user's list, or "" if there is none.
func Dir(lookupEnv func(string) (string, bool)) string {
	if dir, ok := lookupEnv(DirVariable); ok {
		return dir
	}
	home, _ := lookupEnv(homeVariable)
	if !filepath.IsAbs(home) || isBorrowedHome(home) {
		return ""
	}
	return filepath.Join(home, ".gemello-nodes")
}

// Add lists a node in dir until remove is called or the process ends.
func Add(dir string, n Node) (remove func(), err error) {
	// A service's home is often its data directory, which must hold the node's files only.
	if inside, err := filepath.Rel(n.Data, dir); err == nil && filepath.IsLocal(inside) {
		return nil, fmt.Errorf("cannot add this node to the list of running nodes in %s, because that path is inside the data directory, which is reserved for the node's data", dir)
	}
	text, err := json.Marshal(n)
	if err != nil {
		return nil, err
	}
	f, err := create(dir)
	if err != nil {
		return nil, err
	}
	remove = func() {
		f.Close()
		os.Remove(f.Name())
		os.Remove(dir) // fails while other nodes are listed
	}
	// Lock before writing: List leaves empty files alone, so it never deletes this one.
	if err = lock(f); err == nil {
		_, err = f.Write(text)
	}
	if err != nil {
		remove()
		return nil, err
	}
	List(dir) // deletes the entries of killed nodes
	return remove, nil
}

// create returns a new, empty file in dir. It retries because another node that stops
// at the same moment removes the directory.
func create(dir string) (f *os.File, err error) {
	for range 5 {
		if err = os.Mkdir(dir, 0o700); err != nil && !errors.Is(err, fs.ErrExist) {
			return nil, err
		}
		if err = checkPrivate(dir); err == nil {
			f, err = os.CreateTemp(dir, pattern)
		}
		if !errors.Is(err, fs.ErrNotExist) {
			break
		}
	}
	return f, err
}

const pattern = "node-*.json"

// List returns the running nodes in dir, sorted by data directory, and deletes stale
// entries. It returns no nodes if dir is missing or other users can write to it.
func List(dir string) []Node {
	if dir == "" || checkPrivate(dir) != nil {
		return nil
	}
	entries, _ := os.ReadDir(dir) // an unreadable list is an empty one
	var nodes []Node
	for _, e := range entries {
		if ours, _ := filepath.Match(pattern, e.Name()); !ours || !e.Type().IsRegular() {
			continue
		}
		name := filepath.Join(dir, e.Name())
		var n Node
		if text, err := os.ReadFile(name); err != nil || json.Unmarshal(text, &n) != nil || n.Data == "" {
			continue // its node is still writing it
		}
		if removeIfStale(name) {
			os.Remove(dir) // fails unless that was the last entry
		} else {
			nodes = append(nodes, n)
		}
	}
	slices.SortFunc(nodes, func(a, b Node) int { return cmp.Compare(a.Data, b.Data) })
	return nodes
}
