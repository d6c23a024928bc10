package recorder

import (
	"context"
	"slices"

	"github.com/gemello/gemello/features/history/manifest"
	"github.com/gemello/gemello/internal/pause"
)

// Vanished reports whether a source has no manifest although it has had files at this location, as when
// a volume is not mounted. Any node may call it.
func (r *Recorder) Vanished(ctx context.Context, source string) (bool, error) {
	// In the other order, a history that begins between the two reads would count as vanished.
	last, err := lastEntry(ctx, &r.o, source)
	if err != nil || last.Location != r.o.Store.Files().Locate("") {
		return false, err
	}
	names, err := r.o.Store.Names(ctx, source)
	return err == nil && len(names) == 0, err
}

// Missing returns the paths or URLs of the files that the manifest lists, but that the location lacks or
// has with another size. Any node may call it.
func (r *Recorder) Missing(ctx context.Context, source string) (files []string, err error) {
	store, folder := r.o.Store, manifest.Folder(source)
	m, _, err := store.Load(ctx, source)
	if m == nil {
		return nil, err
	}
	listed, err := store.Files().List(ctx, folder)
	if err != nil {
		return nil, err
	}
	sizes := map[string]int64{}
	for _, f := range m.Files {
		sizes[folder+f.Name] = f.Bytes
	}
	for _, f := range listed {
		if sizes[f.Name] == f.Size {
			delete(sizes, f.Name)
		}
	}
	if len(sizes) == 0 {
		return nil, nil
	}
	if m, _, err = store.Load(ctx, source); m == nil { // files may have been merged during the listing
		return nil, err
	}
	for _, f := range m.Files {
		if _, missing := sizes[folder+f.Name]; missing {
			files = append(files, store.Locate(source, f.Name))
		}
	}
	return files, nil
}

// Recheck reads a file that was missing or damaged, given by its path or URL. It returns nil if the whole
// file is readable, or is not part of the history. On the node that records, merges then use the file again.
func (r *Recorder) Recheck(ctx context.Context, source, file string) error {
	m, _, err := r.o.Store.Load(ctx, source)
	if m == nil {
		return err
	}
	named := func(f manifest.File) bool { return r.o.Store.Locate(source, f.Name) == file }
	i := slices.IndexFunc(m.Files, named)
	if i < 0 {
		return nil
	}
	s := r.sessionOf(source)
	if err := r.o.Store.Verify(ctx, source, &m.Files[i]); err != nil || s == nil || !m.Files[i].Damaged {
		return err
	}
	// A damaged file is in no running merge, so the change does not need the tidier's turn.
	return s.commit(ctx, func(m *manifest.Manifest) {
		if i := slices.IndexFunc(m.Files, named); i >= 0 {
			m.Files[i].Damaged = false
		}
	})
}

// GiveUp takes a lost file out of the history of a source, on the node that records. It may be repeated.
func (r *Recorder) GiveUp(ctx context.Context, source, name string) error {
	if s := r.sessionOf(source); s == nil || s.ctx.Err() != nil {
		if err := r.FlushHistories(ctx); err != nil { // opens a session
			return err
		}
	}

	defer pause.Wake(r.wakeTidier)
	return r.tidyTurn.do(ctx, func() error {
		s := r.sessionOf(source)
		if s == nil {
			return ErrSuperseded
		}
		return s.commit(ctx, func(m *manifest.Manifest) {
			if i := slices.IndexFunc(m.Files, func(f manifest.File) bool { return f.Name == name }); i >= 0 {
				m.GiveUp(m.Files[i])
			}
		})
	})
}

// Pause ends the session of a source, and calls change while nothing is copied or merged. The next session continues
// from the manifest that change leaves at the location.
func (r *Recorder) Pause(ctx context.Context, source string, change func() error) error {
	defer r.Wake()
	return r.copyTurn.do(ctx, func() error {
		r.dismiss(source)
		return r.tidyTurn.do(ctx, change)
	})
}
