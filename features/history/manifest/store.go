package manifest

import (
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"slices"
	"strings"
	"sync"

	"github.com/gemello/gemello/persistence/destination"
	"github.com/gemello/gemello/persistence/history"
)

// maxBytes is several times the size of a manifest with the greatest number of files.
const maxBytes = 16 << 20

// Store is the location of a hub's history. The recorder and the reader of a node must share one
// Store, so that the recorder sees the reader's pins. It is safe for concurrent use.
type Store struct {
	files destination.Store
	hubID string

	mu     sync.Mutex
	cached map[string]*Manifest // by source, the manifest that was loaded or published last
	pins   map[*Pin]struct{}
}

// NewStore returns the store of the hub with an ID. It does no I/O.
func NewStore(files destination.Store, hubID string) *Store {
	return &Store{files: files, hubID: hubID, cached: map[string]*Manifest{}, pins: map[*Pin]struct{}{}}
}

// Files returns the destination that has the files.
func (s *Store) Files() destination.Store { return s.files }

// HubID returns the ID of the hub that owns the history.
func (s *Store) HubID() string { return s.hubID }

// Locate returns the path or URL of a name in a source's folder.
func (s *Store) Locate(source, name string) string { return s.files.Locate(Folder(source) + name) }

// Names returns the names of a source's manifests, oldest first.
func (s *Store) Names(ctx context.Context, source string) ([]string, error) {
	listed, err := s.files.List(ctx, ManifestsOf(source))
	var names []string
	for _, f := range listed {
		if name := strings.TrimPrefix(f.Name, Folder(source)); NumberOf(name) > 0 {
			names = append(names, name)
		}
	}
	return names, err
}

// Load returns the newest manifest of a source, or nil if there is none. It also returns the newest
// name, which differs from the manifest's name if the newest manifest is damaged. Load then returns
// the previous manifest, whose files the recorder keeps for this case. Any error is a
// [*history.FileError].
func (s *Store) Load(ctx context.Context, source string) (m *Manifest, newest string, err error) {
	const tries = 5
	for try := 1; try <= tries; try++ { // the recorder may remove a manifest between the listing and the read
		var names []string
		if names, err = s.Names(ctx, source); err != nil {
			return nil, "", &history.FileError{Name: s.Locate(source, manifestFolder), Err: err}
		}
		if len(names) == 0 {
			// The listing of a folder is empty if two commits have replaced the manifests while it ran.
			if try < tries && s.lastKnown(source) != nil {
				continue
			}
			return nil, "", nil
		}
		newest = names[len(names)-1]
		m, err = s.read(ctx, source, newest)
		if errors.Is(err, ErrDamaged) && len(names) > 1 {
			if previous, err := s.read(ctx, source, names[len(names)-2]); err == nil {
				return previous, newest, nil
			}
		}
		if !errors.Is(err, fs.ErrNotExist) {
			break
		}
	}
	if errors.Is(err, ErrDamaged) {
		err = fmt.Errorf("%w; %s", err, restoreAdvice)
	}
	if err != nil {
		return nil, "", &history.FileError{Name: s.Locate(source, newest), Err: err}
	}
	return m, newest, nil
}

// CheckEmpty is for a source for which Load found no manifest. It returns a [*history.FileError] if
// the source has files whose names begin with a prefix, because the manifests were then lost.
func (s *Store) CheckEmpty(ctx context.Context, source, prefix string) error {
	listed, err := s.files.List(ctx, Folder(source)+prefix)
	hasFiles := slices.ContainsFunc(listed, func(f destination.Info) bool {
		_, ok := ParseFileName(strings.TrimPrefix(f.Name, Folder(source)))
		return ok
	})
	if err == nil && hasFiles {
		var names []string // the history may have begun since Load
		if names, err = s.Names(ctx, source); err == nil && len(names) == 0 {
			err = fmt.Errorf("%s has history files but no manifest; %s%.0w", s.Locate(source, ""), restoreAdvice, errNoManifest)
		}
	}
	if err != nil {
		return &history.FileError{Name: s.Locate(source, manifestFolder), Err: err}
	}
	return nil
}

func (s *Store) lastKnown(source string) *Manifest {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.cached[source]
}

func (s *Store) read(ctx context.Context, source, name string) (*Manifest, error) {
	m := s.lastKnown(source)
	if m != nil && m.Name() == name {
		return m, nil
	}
	f, err := s.files.Open(ctx, Folder(source)+name)
	if err != nil {
		return nil, err
	}
	closeFile := sync.OnceFunc(func() { _ = f.Close() }) // the file was only read
	defer closeFile()
	defer context.AfterFunc(ctx, closeFile)() // ends a read from a bucket that hangs
	data := make([]byte, min(f.Size(), maxBytes))
	if n, err := f.ReadAt(data, 0); n < len(data) {
		return nil, err
	}
	switch m, err = Decode(data); {
	case err != nil:
		return nil, err
	case m.Hub != s.hubID:
		return nil, fmt.Errorf("the location has the history of another hub (its ID is %.64q); give each hub its own history.location", m.Hub)
	case m.Source != source: // some file systems ignore the case of names
		return nil, fmt.Errorf("the folder has the history of %.250q, so it cannot also hold the history of %q", m.Source, source)
	case m.Name() != name:
		return nil, fmt.Errorf("%w: it was renamed", ErrDamaged)
	}
	s.remember(m)
	return m, nil
}

func (s *Store) remember(m *Manifest) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if m.Deleted {
		delete(s.cached, m.Source)
	} else {
		s.cached[m.Source] = m
	}
}

// Forget drops the manifest that the store has in memory, so that [Store.Republish] cannot bring it back.
func (s *Store) Forget(source string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	delete(s.cached, source)
}

// Publish writes a manifest under its name. The caller must not change the manifest afterwards.
func (s *Store) Publish(ctx context.Context, m *Manifest) error {
	data, err := Encode(m)
	if err != nil {
		return err
	}
	err = s.files.Put(ctx, Folder(m.Source)+m.Name(), "application/json", func(w io.Writer) error {
		_, err := w.Write(data)
		return err
	})
	if err == nil {
		s.remember(m)
	}
	return err
}
