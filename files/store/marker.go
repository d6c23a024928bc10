package store

import (
	"crypto/rand"
	"crypto/sha256"
	"errors"
	"fmt"
	"io/fs"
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
	entries, err := fs.ReadDir(s.root.FS(), markersDir)
	if err != nil {
		return err
	}
	node, _, _ := strings.Cut(name, "-")
	for _, e := range entries {
		if e.Name() != name && strings.HasPrefix(e.Name(), node+"-") {
			if err := s.drop(markersDir + "/" + e.Name()); err != nil {
				return err
			}
		}
	}
	return s.root.WriteFile(markersDir+"/"+name, nil, 0o600)
}

// HasMarker reports whether a marker exists in this directory.
func (s *Store) HasMarker(name string) (bool, error) {
	if !markerName.MatchString(name) {
		return false, nil
	}
	_, err := s.root.Lstat(markersDir + "/" + name)
	if errors.Is(err, fs.ErrNotExist) {
		return false, nil
	}
	return err == nil, err
}
