package datadir

import (
	"cmp"
	"crypto/rand"
	"encoding/base64"
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"

	"github.com/gemello/gemello/hub/config"
	"github.com/gemello/gemello/internal/filelock"
	"github.com/gemello/gemello/internal/textfile"
	"github.com/gemello/gemello/internal/wholefile"
)

// Format is the version of the directory's layout; a number is never used
// again for another layout.
const Format = 1

// Files of a data directory.
const (
	LockFile   = "lock"
	FormatFile = "format"
	RunFile    = "run.json"
	TokenFile  = "admin.token"
	HubKeyFile = "hub.key"
	PkiDir     = "pki"
	// HistoryDir is the default location of the history.
	HistoryDir = "history"
	// RestoredCopyFile, in HistoryDir, marks a history that an exact backup has put there. It has the text
	// RestoredExactly if the user has chosen the backup with --at, and is empty otherwise.
	RestoredCopyFile = ".restored"
	RestoredExactly  = "exact\n"
	// RestoringFile is the first file that a restore writes, and is deleted when the restore is complete.
	RestoringFile = "restoring"
	// RehearsalFile marks a directory that gemello restore --rehearse has filled.
	RehearsalFile = "rehearsal"
	// AppliedFile and RetentionFile say which configuration the node has given to the hub.
	AppliedFile   = "applied.json"
	RetentionFile = "retention"
	// FilesDir and ArchiveDir are the default places of uploads, and of the files of sinks.
	FilesDir   = "files"
	ArchiveDir = "archive"
	// LogDir has the embedded log.
	LogDir = "log"
)

// Dir is a node's directory, held by this process until Close.
type Dir struct {
	Path string // absolute
	lock *os.File
}

// Open makes the directory when there is none, locks it and checks its
// format. What it cannot use is a usage error that names the remedy.
func Open(path string) (*Dir, error) {
	abs, err := filepath.Abs(path)
	if err != nil {
		return nil, config.Usagef("data: cannot use the data directory %q: %w; choose another directory with --data", path, err)
	}
	fail := func(err error) error {
		if errors.Is(err, fs.ErrPermission) {
			return config.Usagef("data: cannot use the data directory %q: %w; use --data to choose a directory that this user can write to", path, err)
		}
		return config.Usagef("data: cannot use the data directory %q: %w; choose another directory with --data", path, err)
	}
	if err := os.MkdirAll(abs, 0o700); err != nil {
		return nil, fail(err)
	}
	entries, err := os.ReadDir(abs)
	if err != nil {
		return nil, fail(err)
	}
	ours, err := checkFormat(abs, path, entries)
	if err != nil {
		return nil, err
	}
	makePrivate(abs, entries)
	lock, err := lockDataDir(filepath.Join(abs, LockFile))
	if held := (*lockHeldError)(nil); errors.As(err, &held) {
		return nil, config.Usagef("data: %q is in use by process %s; stop that process, or choose another directory with --data", path, held.pid)
	}
	if err != nil {
		return nil, fail(err)
	}
	d := &Dir{Path: abs, lock: lock}
	if !ours {
		if err := wholefile.Write(d.Join(FormatFile), []byte(strconv.Itoa(Format)+"\n"), 0o600); err != nil {
			d.Close()
			return nil, fail(err)
		}
	}
	// A file left by a process that was killed names addresses of nobody.
	if err := d.RemoveRunInfo(); err != nil {
		d.Close()
		return nil, fail(err)
	}
	return d, nil
}

// Inspect reports whether a directory may hold a hub, or why [Open] would refuse it. It changes nothing.
func Inspect(path string) (used bool, _ error) {
	entries, err := os.ReadDir(path)
	if errors.Is(err, fs.ErrNotExist) || errors.Is(err, fs.ErrPermission) { // the node may run as another user
		return errors.Is(err, fs.ErrPermission), nil
	}
	used, err = checkFormat(path, path, entries)
	return used, cmp.Or(err, (&Dir{Path: path}).ClaimRole(false))
}

// checkFormat reports whether the directory carries our stamp. One without a
// stamp must be empty: its mode will change and files appear in it.
func checkFormat(abs, shown string, entries []fs.DirEntry) (ours bool, err error) {
	if cutShort(entries) {
		return false, config.Usagef("data: a restore into %q is in progress or was interrupted; wait for it to finish, or remove the directory and run gemello restore again", shown)
	}
	b, err := textfile.Read(filepath.Join(abs, FormatFile))
	switch {
	case err == nil:
		n, err := strconv.Atoi(strings.TrimSpace(string(b)))
		if err != nil || n != Format {
			return false, config.Usagef("data: %q has data format %s, but this version of gemello reads format %d; use the version that wrote the directory, or choose another directory with --data; "+
				"if the file format is damaged, copy it from a restored backup",
				shown, config.QuoteValue(strings.TrimSpace(string(b))), Format)
		}
		return true, nil
	case !errors.Is(err, fs.ErrNotExist):
		return false, config.Usagef("data: cannot read %q: %w; give this user read permission", shown, err)
	}
	if slices.ContainsFunc(entries, func(e fs.DirEntry) bool { return !allowedWhenNew(e.Name()) }) {
		return false, config.Usagef("data: %q contains files that do not belong to gemello; choose an empty or a new directory with --data", shown)
	}
	return false, nil
}

// allowedWhenNew reports whether a directory that has no format stamp yet may contain the entry.
// The lock file remains from a first start that was interrupted.
func allowedWhenNew(name string) bool {
	return MadeByFileSystem(name) || name == LockFile || name == NodeNameFile
}

// cutShort reports whether gemello restore has not finished filling a directory. Earlier releases
// wrote no RestoringFile, and left some of the hub's files without a format stamp.
func cutShort(entries []fs.DirEntry) bool {
	if slices.ContainsFunc(entries, func(e fs.DirEntry) bool { return e.Name() == RestoringFile }) {
		return true
	}
	some := false
	for _, e := range entries {
		switch e.Name() {
		case LogDir, HubIDFile, HubKeyFile, PkiDir:
			some = true
		default:
			if !allowedWhenNew(e.Name()) {
				return false
			}
		}
	}
	return some
}

func (d *Dir) Join(elem ...string) string {
	return filepath.Join(append([]string{d.Path}, elem...)...)
}

// Close gives the directory up. The lock file stays: removing it could take
// away the lock of a process that has just come.
func (d *Dir) Close() error { return filelock.Release(d.lock) }

// AdminToken returns the bearer token of the admin API, made on first use.
func (d *Dir) AdminToken() (string, error) {
	b, err := d.secretFile(TokenFile, func() ([]byte, error) {
		var raw [32]byte
		rand.Read(raw[:])
		return []byte(base64.RawURLEncoding.EncodeToString(raw[:]) + "\n"), nil
	})
	if err != nil {
		return "", err
	}
	token := strings.TrimSpace(string(b))
	if len(token) < 20 {
		return "", config.Usagef("data: the admin token in %s must have at least 20 characters; remove the file, and the node will create a new token", d.Join(TokenFile))
	}
	return token, nil
}

// HubKey returns the key that seals secrets: the configured one, else the
// directory's own, made on first use.
func (d *Dir) HubKey(c *config.Config) ([]byte, error) {
	if c.Secrets.Key != "" {
		return config.ParseHubKey([]byte(c.Secrets.Key))
	}
	file := c.Secrets.KeyFile
	var b []byte
	var err error
	if file != "" {
		b, err = textfile.Read(file)
	} else {
		file = d.Join(HubKeyFile)
		b, err = d.secretFile(HubKeyFile, func() ([]byte, error) {
			key := make([]byte, config.HubKeyBytes)
			rand.Read(key)
			return key, nil
		})
	}
	if err != nil {
		return nil, c.Bad("secrets.key_file", file, "a readable key file", err.Error())
	}
	key, err := config.ParseHubKey(b)
	if err != nil {
		return nil, c.Bad("secrets.key_file", file, err.Error(), "restore the hub key that encrypted this hub's secrets")
	}
	return key, nil
}

// secretFile reads a file of the directory, or makes it with mode 0600.
func (d *Dir) secretFile(name string, make func() ([]byte, error)) ([]byte, error) {
	b, err := textfile.Read(d.Join(name))
	if !errors.Is(err, fs.ErrNotExist) {
		return b, err
	}
	if b, err = make(); err != nil {
		return nil, err
	}
	return b, wholefile.Write(d.Join(name), b, 0o600)
}

// lockedByte lies beyond the process ID in the lock file, so that other processes can read the ID.
const lockedByte = 1 << 20

// lockDataDir takes the lock file until it is closed or the process ends.
func lockDataDir(name string) (*os.File, error) {
	f, err := os.OpenFile(name, os.O_RDWR|os.O_CREATE, 0o600)
	if err != nil {
		return nil, err
	}
	if err := filelock.TryAt(f, filelock.Exclusive, lockedByte); err != nil {
		defer f.Close()
		if errors.Is(err, filelock.ErrLocked) {
			return nil, &lockHeldError{pid: readPid(f)}
		}
		return nil, &os.PathError{Op: "lock", Path: name, Err: err}
	}
	if err := writePid(f); err != nil {
		f.Close()
		return nil, err
	}
	return f, nil
}

// lockHeldError says that another process has the lock.
type lockHeldError struct{ pid string }

func (e *lockHeldError) Error() string { return "locked by process " + e.pid }

// writePid notes the holder in its lock file, for the message that others show.
func writePid(f *os.File) error {
	if err := f.Truncate(0); err != nil {
		return err
	}
	_, err := f.WriteAt([]byte(strconv.Itoa(os.Getpid())+"\n"), 0)
	return err
}

func readPid(f *os.File) string {
	var b [32]byte
	n, _ := f.ReadAt(b[:], 0)
	if pid := strings.TrimSpace(string(b[:n])); pid != "" {
		return pid
	}
	return "(unknown)"
}
