package manifest

// Pin keeps the recorder of this node from removing files that a reader needs.
//
// A reader takes the pin before it loads the manifest, and a new pin covers all files of the
// source. If the reader pinned only the files of a loaded manifest, the recorder could remove one
// of them between the two steps.
type Pin struct {
	store  *Store
	source string
	names  map[string]bool // nil covers all files; guarded by the store's lock
}

// Pin returns a pin on all files of a source. The caller must release it.
func (s *Store) Pin(source string) *Pin {
	p := &Pin{store: s, source: source}
	s.mu.Lock()
	defer s.mu.Unlock()
	s.pins[p] = struct{}{}
	return p
}

// Narrow limits the pin to some files.
func (p *Pin) Narrow(files []File) {
	names := make(map[string]bool, len(files))
	for i := range files {
		names[files[i].Name] = true
	}
	p.store.mu.Lock()
	defer p.store.mu.Unlock()
	p.names = names
}

// Release ends the pin. It may be called more than once.
func (p *Pin) Release() {
	p.store.mu.Lock()
	defer p.store.mu.Unlock()
	delete(p.store.pins, p)
}

// Pinned reports whether a reader of this node may still need a file.
func (s *Store) Pinned(source, name string) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	for p := range s.pins {
		if p.source == source && (p.names == nil || p.names[name]) {
			return true
		}
	}
	return false
}
