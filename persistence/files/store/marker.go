package store

import (
	"crypto/rand"
	"crypto/sha256"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"strings"
)

// markersDir holds an empty file for each node of a cluster that uses the directory. Package sharing
// explains their purpose.
const markersDir = ownDir + "/nodes"

var markerName = regexp.MustCompile(`^[0-9a-f]{16}-[A-Z2-7]+$`)

// NewMarker returns a new name for a node's marker. Each process uses a new name, because a network
// file system may have cached the old content of a file, or the fact that the file did not exist.
func NewMarker(node string) string {
	hash := sha256.Sum256([]byte(node))
	return fmt.Sprintf("%x-%s", hash[:8], rand.Text())
}

// PlaceMarker creates a marker if it does not exist, and removes earlier markers of the same node.
func (s *Store) PlaceMarker(name string) error {
	if found, err := s.HasMarker(name); found || err != nil {
		return err
	}
	if err := s.mkdirs(markersDir); err != nil {
		return err
	}
	return replaceMarker(s.root, name)
}

func replaceMarker(root *os.Root, name string) error {
	entries, err := fs.ReadDir(root.FS(), markersDir)
	if err != nil {
		return err
	}
	node, _, _ := strings.Cut(name, "-")
	for _, e := range entries {
		if e.Name() != name && strings.HasPrefix(e.Name(), node+"-") {
			if err := root.Remove(markersDir + "/" + e.Name()); err != nil && !errors.Is(err, fs.ErrNotExist) {
				return err
			}
		}
	}
	return root.WriteFile(markersDir+"/"+name, nil, 0o600)
}

// HasMarker reports whether a marker exists in this directory.
func (s *Store) HasMarker(name string) (bool, error) { return hasMarker(s.root, name) }

func hasMarker(root *os.Root, name string) (bool, error) {
	if !markerName.MatchString(name) {
		return false, nil
	}
	_, err := root.Lstat(markersDir + "/" + name)
	if errors.Is(err, fs.ErrNotExist) {
		return false, nil
	}
	return err == nil, err
}

// MarkerDir keeps markers in a directory that is not a Store. Its value is the directory's path.
type MarkerDir string

// PlaceMarker is like [Store.PlaceMarker], and creates the directory if it is missing.
func (d MarkerDir) PlaceMarker(name string) error {
	if found, err := d.HasMarker(name); found || err != nil {
		return err
	}
	if err := os.MkdirAll(filepath.Join(string(d), markersDir), 0o755); err != nil {
		return err
	}
	root, err := os.OpenRoot(string(d))
	if err != nil {
		return err
	}
	defer root.Close()
	return replaceMarker(root, name)
}

// HasMarker is like [Store.HasMarker].
func (d MarkerDir) HasMarker(name string) (bool, error) {
	root, err := os.OpenRoot(string(d))
	if errors.Is(err, fs.ErrNotExist) {
		return false, nil
	}
	if err != nil {
		return false, err
	}
	defer root.Close()
	return hasMarker(root, name)
}
