package main

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
)

// workspace is a temporary directory. Its subdirectory "shared" has the binary, a copy of the
// examples and the installed packages. Each page gets a directory with links to these.
type workspace struct{ top string }

func (w workspace) shared() string { return filepath.Join(w.top, "shared") }

// prepare fills the shared directory, and runs each distinct install block once.
func (w workspace) prepare(ctx context.Context, binary string, pages []page) error {
	binary, err := filepath.Abs(binary)
	if err != nil {
		return err
	}
	bin := filepath.Join(w.shared(), "bin")
	if err := errors.Join(os.MkdirAll(bin, 0o755), os.Symlink(binary, filepath.Join(bin, "gemello"))); err != nil {
		return err
	}
	if err := os.CopyFS(filepath.Join(w.shared(), "examples"), withoutPackages{os.DirFS("examples")}); err != nil {
		return fmt.Errorf("cannot copy the examples: %w", err)
	}
	sh, err := startShell(ctx, nil, w.shared(), w.top, os.Environ())
	if err != nil {
		return err
	}
	defer sh.close()
	done := map[string]bool{}
	for _, p := range pages {
		for _, s := range p.steps {
			if s.action != install || done[s.text] {
				continue
			}
			done[s.text] = true
			if err := sh.run(ctx, s); err != nil {
				return fmt.Errorf("%s:%d: %w", p.path, s.line, err)
			}
		}
	}
	return nil
}

// run runs one page in a new directory.
func (w workspace) run(ctx context.Context, wrapper []string, p page) error {
	if !slices.ContainsFunc(p.steps, func(s step) bool { return s.action == foreground }) {
		return fmt.Errorf("%s: the page has no sh block to run", p.path)
	}
	home, err := os.MkdirTemp(w.top, "page")
	if err != nil {
		return err
	}
	dir := filepath.Join(home, "gemello")
	entries, err := os.ReadDir(w.shared())
	err = errors.Join(err, os.Mkdir(dir, 0o755))
	for _, e := range entries {
		err = errors.Join(err, os.Symlink(filepath.Join(w.shared(), e.Name()), filepath.Join(dir, e.Name())))
	}
	if err != nil {
		return err
	}

	// A new user: no setting, running node or container engine of the real user is visible.
	path := filepath.Join(dir, "bin") + string(filepath.ListSeparator) + os.Getenv("PATH")
	env := []string{"PATH=" + path, "HOME=" + home, "TMPDIR=" + home, "GEMELLO_EDGE_ENGINE=" + filepath.Join(home, "no-engine.sock")}
	env = append(env, "REPOSITORY="+os.Getenv("REPOSITORY"))
	sh, err := startShell(ctx, wrapper, dir, home, env)
	if err != nil {
		return fmt.Errorf("%s: %w", p.path, err)
	}
	defer sh.close()
	for _, s := range p.steps {
		if s.action == foreground || s.action == background || s.action == save {
			if err := sh.run(ctx, s); err != nil {
				return fmt.Errorf("%s:%d: %w", p.path, s.line, err)
			}
		}
	}

	if strings.HasPrefix(p.path, "test/") { // no user reads those pages, and they provoke faults
		return nil
	}
	return sh.checkWarnings(p)
}

// withoutPackages hides node_modules, which a fresh clone does not have.
type withoutPackages struct{ fs.FS }

func (f withoutPackages) ReadDir(name string) ([]fs.DirEntry, error) {
	entries, err := fs.ReadDir(f.FS, name)
	return slices.DeleteFunc(entries, func(e fs.DirEntry) bool { return e.Name() == "node_modules" }), err
}
