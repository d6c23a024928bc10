package backups

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path"
	"path/filepath"
	"unicode/utf8"

	"github.com/gemello/gemello/hub/datadir"
	"github.com/gemello/gemello/persistence/backupstore"
	"github.com/gemello/gemello/persistence/destination"
)

// folder describes files that go into a backup.
type folder struct {
	dir string
	as  string // the name in the restored data directory
	// skips reports whether to leave out a file or folder, by its name within dir. It may be nil.
	skips             func(name string) bool
	secret, mayVanish bool
	withTopFolders    bool // even if they are empty, as a container can be
	// checkOf returns the check for a file, by its name within dir. Both checkOf and its result may be nil.
	checkOf func(name string) backupstore.Check
}

func (f *folder) isSkipped(name string) bool {
	return datadir.MadeByFileSystem(name) || (f.skips != nil && f.skips(name))
}

func (m *moment) addFolder(f folder) error {
	store, tree := destination.NewFolder(destination.FolderOptions{Root: f.dir}), os.DirFS(f.dir)

	err := fs.WalkDir(tree, ".", func(name string, e fs.DirEntry, err error) error {
		var info fs.FileInfo
		if err == nil {
			info, err = e.Info()
		}

		isSkipped := name != "." && f.isSkipped(name)
		if !isSkipped && !utf8.ValidString(name) {
			isSkipped, m.leftOut = true, append(m.leftOut, filepath.Join(f.dir, name))
		}

		isTop := name != "." && path.Dir(name) == "."
		switch {
		case f.mayVanish && errors.Is(err, fs.ErrNotExist):
			return nil
		case isSkipped && e.IsDir():
			return fs.SkipDir
		case isSkipped:
			return nil
		case err != nil:
			return err
		case info.Mode()&fs.ModeSymlink != 0:
			return m.addLink(f, name)
		case e.IsDir() && isTop && f.withTopFolders:
			m.files = append(m.files, backupstore.FromMemory(path.Join(f.as, name)+"/", nil))
			return nil
		case !info.Mode().IsRegular():
			return nil
		}

		file := backupstore.FromStore(path.Join(f.as, name), store, destination.Info{Name: name, Size: info.Size(), Modified: info.ModTime()})
		file.Secret, file.MayVanish = f.secret, f.mayVanish
		if f.checkOf != nil {
			file.Check = f.checkOf(name)
		}
		m.files = append(m.files, file)
		return nil
	})
	if err != nil {
		return fmt.Errorf("cannot list the files in %s: %w", f.dir, err)
	}
	return nil
}

// addLink adds the target of a link among the node's own files, which may be mounted secrets. The hub follows no
// link out of its other folders.
func (m *moment) addLink(f folder, name string) error {
	if !f.secret {
		return nil
	}

	target, as := filepath.Join(f.dir, name), path.Join(f.as, name)
	if info, err := os.Stat(target); err == nil && info.IsDir() {
		if path.Dir(as) != "." { // a link further down could form a loop
			return nil
		}
		return m.addFolder(folder{dir: target, as: as, secret: true, mayVanish: true})
	}

	content, err := os.ReadFile(target)
	file := backupstore.FromMemory(as, content)
	file.Secret = true
	m.files = append(m.files, file)
	return err
}

// isWithin reports whether a path is a folder, or inside it. It sees through symbolic links.
func isWithin(name, dir string) bool {
	rel, err := filepath.Rel(resolved(dir), resolved(name))
	return err == nil && filepath.IsLocal(rel)
}

// resolved returns the absolute form of a path, without the links in the part that exists.
func resolved(name string) string {
	absolute, _ := filepath.Abs(name)
	if target, err := filepath.EvalSymlinks(absolute); err == nil {
		return target
	}
	if parent := filepath.Dir(absolute); parent != absolute {
		return filepath.Join(resolved(parent), filepath.Base(absolute))
	}
	return absolute
}
