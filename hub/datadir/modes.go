package datadir

import (
	"io/fs"
	"os"
	"path/filepath"
	"runtime"
)

// MadeByFileSystem reports whether an entry of this name exists in the root directory of a volume
// that nothing was written to: lost+found on ext4, and the snapshots of network storage and ZFS.
func MadeByFileSystem(name string) bool {
	return name == "lost+found" || name == ".snapshot" || name == ".zfs"
}

// makePrivate keeps other users out of a data directory with the given entries.
//
// Changing the mode of the directory is enough if the node owns it. However, the root of a
// Kubernetes volume belongs to root, and the node can write to it only through its group. The node
// then protects the entries instead. The umask does that for the entries that it creates later.
//
// Kubernetes can also make every file on a volume group-writable each time it mounts the volume.
// That is undone here, because the operator could only undo it until the next mount.
//
// A mode that cannot be changed does not stop the node. warnLooseFiles reports what remains.
func makePrivate(dir string, entries []fs.DirEntry) {
	if runtime.GOOS == "windows" {
		return
	}
	exposed := os.Chmod(dir, 0o700) != nil
	paths := privateKeyFiles(dir)
	for _, e := range entries {
		if !MadeByFileSystem(e.Name()) {
			paths = append(paths, filepath.Join(dir, e.Name()))
		}
	}
	for _, path := range paths {
		st, err := os.Lstat(path)
		if err != nil || st.Mode()&fs.ModeSymlink != 0 {
			continue // the target of a link is not ours to change
		}
		mode := st.Mode().Perm()
		if mode&0o020 != 0 {
			mode &^= 0o070
		}
		if exposed {
			mode &^= 0o007
		}
		if mode != st.Mode().Perm() {
			_ = os.Chmod(path, mode) // see above
		}
	}
}

// privateKeyFiles lists the keys of the CAs and server certificates in a data directory.
func privateKeyFiles(dir string) []string {
	var keys []string
	entries, _ := os.ReadDir(filepath.Join(dir, PkiDir)) // it does not exist before the first start
	for _, e := range entries {
		if filepath.Ext(e.Name()) == ".key" {
			keys = append(keys, filepath.Join(dir, PkiDir, e.Name()))
		}
	}
	return keys
}
