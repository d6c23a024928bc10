package process

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"golang.org/x/sys/unix"
)

// temporary are the directories of the host in which a module may write.
var temporary = []string{"/tmp", "/var/tmp", "/dev/shm"}

// maxSiblings is the most entries that a directory may have to be rebuilt.
const maxSiblings = 512

// sandbox changes the mounts of the supervisor's namespace. It keeps the first error, and does
// nothing after an error.
//
// A module sees the host's files, so that it finds its interpreter and libraries, with these changes:
//
//  1. Everything is read-only except the temporary directories and the module's home. A module may
//     have the gateway's user ID, and could otherwise change the gateway's program or configuration.
//  2. /proc shows only the sandbox, so /proc/PID/root and /proc/PID/fd lead nowhere else.
//  3. Empty file systems cover /run, which has the sockets of engines and of systemd, and the
//     gateway's own files.
//  4. The programs and the module's own socket are mounted on top of the covers.
//  5. Device files work only in /dev. A container may create a device file for the host's disk in a
//     bind, and only its cgroup keeps the container itself from opening that file.
//
// Landlock would need no namespaces, but most kernels cannot use it to forbid connecting to a Unix
// socket, and the sockets of the engine and of other modules are what matters most.
type sandbox struct {
	plan
	covers map[*os.File]fs.FileMode // with the mode that each gets in the end
	err    error
}

func buildSandbox(p plan) error {
	s := sandbox{plan: p, covers: map[*os.File]fs.FileMode{}}
	s.check("make mounts private", unix.Mount("", "/", "", unix.MS_REC|unix.MS_PRIVATE, ""))
	if s.err != nil {
		return s.err
	}
	// In a user namespace this fails if parts of /proc are masked, as under systemd. The old /proc is
	// then safe, because the kernel denies access to the processes of another user namespace.
	if err := unix.Mount("proc", "/proc", "proc", unix.MS_NOSUID|unix.MS_NODEV|unix.MS_NOEXEC, ""); s.AsNobody {
		s.check("mount /proc", err)
	}
	s.limitDevices()
	var ownHome int
	if !s.DryRun {
		ownHome = s.clone(s.Home)
	}
	s.makeReadOnly()

	var socket int
	if !s.DryRun {
		socket = s.readOnly(s.clone(s.SocketSource))
	}
	programs := s.readOnly(s.clone(s.Programs))
	s.coverRun()
	// A hidden path may be above or below the programs. Sorting puts a directory before its contents.
	slices.Sort(s.Hide)
	for _, path := range s.Hide {
		if !within(path, s.Programs) {
			s.hide(path)
		}
	}
	s.expose(programs, s.Programs)
	for _, path := range s.Hide {
		if within(path, s.Programs) {
			s.hide(path)
		}
	}
	if !s.DryRun {
		s.expose(socket, s.SocketTarget)
		s.expose(ownHome, home)
	}
	s.addHost()
	for cover, mode := range s.covers {
		s.check("protect "+cover.Name(), cover.Chmod(mode))
		s.check("protect "+cover.Name(), unix.MountSetattr(int(cover.Fd()), "", unix.AT_EMPTY_PATH, &unix.MountAttr{Attr_set: unix.MOUNT_ATTR_RDONLY}))
		cover.Close()
	}
	return s.err
}

// limitDevices disables the device files outside /dev. Later copies of mounts inherit this.
func (s *sandbox) limitDevices() {
	devices := s.clone("/dev")
	s.check("disable device files", unix.MountSetattr(unix.AT_FDCWD, "/", unix.AT_RECURSIVE, &unix.MountAttr{Attr_set: unix.MOUNT_ATTR_NODEV}))
	s.attach(devices, "/dev")
}

// makeReadOnly makes all mounts read-only, except the temporary directories.
func (s *sandbox) makeReadOnly() {
	writable := map[string]int{}
	for _, dir := range temporary {
		if info, err := os.Lstat(dir); err == nil && info.IsDir() {
			writable[dir] = s.clone(dir)
		}
	}
	s.check("make mounts read-only", unix.MountSetattr(unix.AT_FDCWD, "/", unix.AT_RECURSIVE, &unix.MountAttr{Attr_set: unix.MOUNT_ATTR_RDONLY}))
	for dir, tree := range writable {
		s.attach(tree, dir)
	}
	// If a module could rename a directory above one of the gateway's paths, the next sandbox would
	// cover the wrong files. A mount point cannot be renamed.
	protected := append([]string{s.Programs}, s.Hide...)
	if executable, err := os.Executable(); err == nil && isTemporary(executable) {
		if _, err := os.Stat(executable); err == nil {
			s.attach(s.readOnly(s.clone(executable)), executable)
			protected = append(protected, executable)
		}
	}
	var pinned []string
	for _, path := range protected {
		for _, dir := range parents(path) {
			if isTemporary(filepath.Dir(dir)) && !slices.Contains(pinned, dir) {
				s.attach(s.clone(dir), dir)
				pinned = append(pinned, dir)
			}
		}
	}
}

// coverRun covers /run, but keeps the resolver's configuration, which is often a link into /run.
func (s *sandbox) coverRun() {
	resolver, err := filepath.EvalSymlinks("/etc/resolv.conf")
	if err != nil || !within(resolver, "/run") {
		s.cover("/run", 0o755)
		return
	}
	tree := s.clone(resolver)
	s.cover("/run", 0o755)
	s.check("keep "+resolver, os.MkdirAll(filepath.Dir(resolver), 0o755))
	s.create(resolver, "", 0o644)
	s.attach(tree, resolver)
}

func (s *sandbox) hide(path string) {
	switch info, err := os.Lstat(path); {
	case errors.Is(err, fs.ErrNotExist): // an earlier cover hides the path, or it does not exist yet
		if !s.isCover(filepath.Dir(path)) {
			s.rebuildWithout(path)
		}
	case err != nil:
		s.check("hide "+path, err)
	case info.IsDir():
		s.cover(path, 0o111)
	default:
		s.hideFile(path)
	}
}

// hideFile rebuilds the file's directory without the file. A mount on the file itself is the second
// choice, because the kernel removes such a mount when an editor replaces the file. It is used where
// the module must see the directory change, and where a rebuild is impossible.
func (s *sandbox) hideFile(path string) {
	if s.rebuildWithout(path) {
		return
	}
	const empty = "/run/gemello-hidden"
	if _, err := os.Lstat(empty); err != nil {
		s.create(empty, "", 0)
	}
	s.attach(s.readOnly(s.clone(empty)), path)
}

// isCover reports whether a directory is a cover, in which the host's new files do not appear.
func (s *sandbox) isCover(dir string) bool {
	for cover := range s.covers {
		if cover.Name() == dir {
			return true
		}
	}
	return false
}

// rebuildWithout replaces the directory of path with a cover that has all the other entries. It
// returns false if that directory cannot be rebuilt.
func (s *sandbox) rebuildWithout(path string) bool {
	dir := filepath.Dir(path)
	entries, err := os.ReadDir(dir)
	info, statErr := os.Stat(dir)
	if err != nil || statErr != nil || dir == "/" || isTemporary(dir) || len(entries) > maxSiblings {
		return false
	}
	trees, links := map[fs.DirEntry]int{}, map[string]string{}
	for _, e := range entries {
		switch name := filepath.Join(dir, e.Name()); {
		case name == path:
		case e.Type() == fs.ModeSymlink:
			links[name], err = os.Readlink(name)
			s.check("keep "+name, err)
		default:
			trees[e] = s.clone(name)
		}
	}
	s.cover(dir, info.Mode().Perm())
	for name, target := range links {
		if s.err == nil {
			s.check("keep "+name, os.Symlink(target, name))
		}
	}
	for e, tree := range trees {
		name := filepath.Join(dir, e.Name())
		if e.IsDir() && s.err == nil {
			s.check("keep "+name, os.Mkdir(name, 0o755))
		} else {
			s.create(name, "", 0)
		}
		s.attach(tree, name)
	}
	return true
}

// expose attaches a directory at a path that the module can reach. If the user nobody may not enter
// a directory on the way, that directory is covered, which hides nothing that nobody could see.
func (s *sandbox) expose(tree int, path string) {
	for _, dir := range parents(path) {
		if info, err := os.Stat(dir); s.AsNobody && err == nil && info.Mode()&0o001 == 0 {
			s.cover(dir, 0o111)
			break
		}
	}
	if s.err == nil {
		s.check("mount "+path, os.MkdirAll(path, 0o755))
	}
	s.attach(tree, path)
}

// addHost makes the gateway's name resolve to the gateway, whatever the site's DNS says.
func (s *sandbox) addHost() {
	const ours = "/run/gemello-hosts"
	if hosts, err := os.ReadFile("/etc/hosts"); err == nil && s.HostEntry != "" {
		s.create(ours, s.HostEntry+"\n"+string(hosts), 0o644)
		s.attach(s.readOnly(s.clone(ours)), "/etc/hosts")
	}
}

// cover mounts an empty file system on a directory. The cover stays writable until the sandbox is built.
func (s *sandbox) cover(dir string, mode fs.FileMode) {
	if s.err != nil {
		return
	}
	s.check("cover "+dir, unix.Mount("tmpfs", dir, "tmpfs", unix.MS_NOSUID|unix.MS_NODEV, "mode=755"))
	f, err := os.Open(dir)
	if s.check("cover "+dir, err); s.err == nil {
		s.covers[f] = mode
	}
}

// create makes a file in a cover. After an error the path might be a file of the host instead.
func (s *sandbox) create(path, text string, mode fs.FileMode) {
	if s.err == nil {
		s.check("create "+path, os.WriteFile(path, []byte(text), mode))
	}
}

// clone returns the descriptor of a copy of the mounts at a path, which later changes do not affect.
func (s *sandbox) clone(path string) int {
	tree, err := unix.OpenTree(unix.AT_FDCWD, path, unix.OPEN_TREE_CLONE|unix.OPEN_TREE_CLOEXEC|unix.AT_RECURSIVE)
	s.check("copy the mount of "+path, err)
	return tree
}

func (s *sandbox) readOnly(tree int) int {
	s.check("make a mount read-only", unix.MountSetattr(tree, "", unix.AT_EMPTY_PATH|unix.AT_RECURSIVE, &unix.MountAttr{Attr_set: unix.MOUNT_ATTR_RDONLY}))
	return tree
}

// attach mounts the result of clone at a path, and closes the descriptor.
func (s *sandbox) attach(tree int, path string) {
	if s.err == nil {
		s.check("mount "+path, unix.MoveMount(tree, "", unix.AT_FDCWD, path, unix.MOVE_MOUNT_F_EMPTY_PATH|unix.MOVE_MOUNT_T_SYMLINKS))
		unix.Close(tree)
	}
}

func (s *sandbox) check(step string, err error) {
	if s.err == nil && err != nil {
		s.err = fmt.Errorf("%s: %w", step, err)
	}
}

// within reports whether path is dir or is below dir.
func within(path, dir string) bool {
	return path == dir || strings.HasPrefix(path, strings.TrimSuffix(dir, "/")+"/")
}

func isTemporary(path string) bool {
	return slices.ContainsFunc(temporary, func(dir string) bool { return within(path, dir) })
}

// parents returns the directories between the root and a path, outermost first.
func parents(path string) []string {
	var dirs []string
	for dir := filepath.Dir(path); dir != "/"; dir = filepath.Dir(dir) {
		dirs = append(dirs, dir)
	}
	slices.Reverse(dirs)
	return dirs
}
