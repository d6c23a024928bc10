package main

import (
	"bytes"
	"debug/buildinfo"
	"errors"
	"flag"
	"fmt"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"runtime/debug"
	"slices"
	"strconv"
	"strings"
	"time"
)

func main() {
	if err := run(os.Args[1:]); err != nil {
		fmt.Fprintln(os.Stderr, "packaging:", err)
		os.Exit(1)
	}
}

func run(args []string) error {
	fs := flag.NewFlagSet("packaging", flag.ContinueOnError)
	out := fs.String("out", "bin/packages", "directory for the results; what is in it is removed")
	version := fs.String("version", "", "version such as v1.2.3; empty: the one that Go finds in git")
	ldflags := fs.String("ldflags", "-s -w", "flags of the linker")
	pgo := fs.String("pgo", "off", "CPU profile that guides the compiler, or off")
	zones := fs.String("update-zones", "", "build nothing, but take new time zone rules from this directory of compiled zones")
	newest := fs.String("check-zones", "", "build nothing, but check that the time zone rules have the version that this URL names")
	fs.Usage = func() {
		fmt.Fprintln(fs.Output(), "usage, at the top of the source: go run ./deploy/packaging [flags] OS/ARCH …")
		fs.PrintDefaults()
	}
	if err := fs.Parse(args); err != nil {
		return err
	}

	switch {
	case *zones != "":
		return updateZones(zonesFile, os.DirFS(*zones))
	case *newest != "":
		return checkZones(*newest)
	case fs.NArg() == 0:
		return errors.New("name the systems to build for, such as linux/amd64")
	}

	if err := os.RemoveAll(*out); err != nil {
		return err
	}
	if err := os.MkdirAll(*out, 0o755); err != nil {
		return err
	}
	first := ""
	for _, system := range fs.Args() {
		r, err := build(*out, system, *version, "-pgo", *pgo, "-ldflags", *ldflags)
		if err == nil {
			if first == "" {
				first = r.version
			}
			if r.version != first {
				return fmt.Errorf("the source changed from %s to %s meanwhile; run this again", first, r.version)
			}
			err = r.write()
		}
		if err != nil {
			return fmt.Errorf("%s: %w", system, err)
		}
	}
	return writeChecksums(*out)
}

// release is the binary for one system and what goes with it.
type release struct {
	out      string // directory of the results
	os, arch string
	version  string // without the v
	binary   []byte
	info     *debug.BuildInfo
	licenses []byte
	time     time.Time // of every file
}

func build(out, system, version string, flags ...string) (*release, error) {
	r := &release{out: out}
	var ok bool
	if r.os, r.arch, ok = strings.Cut(system, "/"); !ok {
		return nil, errors.New("not a system; write OS/ARCH, such as linux/amd64")
	}
	file := filepath.Join(out, "gemello")
	if _, err := r.tool("go", slices.Concat([]string{"build", "-trimpath"}, flags, []string{"-o", file, "./cmd/gemello"})...); err != nil {
		return nil, err
	}
	defer os.Remove(file)
	var err error
	if r.binary, err = os.ReadFile(file); err != nil {
		return nil, err
	}
	if r.info, err = buildinfo.Read(bytes.NewReader(r.binary)); err != nil {
		return nil, err
	}
	if r.time, err = fileTime(r.info, os.Getenv("SOURCE_DATE_EPOCH")); err != nil {
		return nil, err
	}
	r.version = releaseVersion(r.info, version)
	r.licenses, err = r.collectLicenses()
	return r, err
}

func releaseVersion(info *debug.BuildInfo, given string) string {
	if given == "" {
		given = info.Main.Version
	}
	if given == "" || given == "(devel)" { // built without git
		given = "v0.0.0"
	}
	return strings.TrimPrefix(given, "v")
}

// fileTime is the time of the commit, unless the environment has another, so that a
// second build gives the same bytes.
func fileTime(info *debug.BuildInfo, epoch string) (time.Time, error) {
	if epoch != "" {
		n, err := strconv.ParseInt(epoch, 10, 64)
		if err != nil {
			return time.Time{}, fmt.Errorf("SOURCE_DATE_EPOCH: %q is not a number of seconds", epoch)
		}
		return time.Unix(n, 0).UTC(), nil
	}
	for _, s := range info.Settings {
		if s.Key == "vcs.time" {
			return time.Parse(time.RFC3339, s.Value)
		}
	}
	return time.Date(1980, 1, 1, 0, 0, 0, 0, time.UTC), nil // the earliest that a .zip can hold
}

// tool runs a program for the release's system and returns what it printed.
func (r *release) tool(name string, args ...string) ([]byte, error) {
	cmd := exec.Command(name, args...)
	cmd.Env = append(os.Environ(), "CGO_ENABLED=0", "GOOS="+r.os, "GOARCH="+r.arch)
	cmd.Stderr = os.Stderr
	text, err := cmd.Output()
	if err != nil {
		return nil, fmt.Errorf("%s %s: %w", name, args[0], err)
	}
	return text, nil
}

func (r *release) write() error {
	name := fmt.Sprintf("gemello_%s_%s_%s", r.version, r.os, r.arch)
	bom, err := r.bom()
	if err != nil {
		return err
	}
	if err := os.WriteFile(filepath.Join(r.out, name+".cdx.json"), bom, 0o644); err != nil {
		return err
	}
	files, err := r.files()
	if err != nil {
		return err
	}
	if r.os == "windows" {
		return writeZip(filepath.Join(r.out, name+".zip"), name, r.time, files)
	}
	if err := writeTarGz(filepath.Join(r.out, name+".tar.gz"), name, r.time, files); err != nil {
		return err
	}
	if r.os == "linux" {
		return r.systemPackages()
	}
	return nil
}

// files are those of an archive.
func (r *release) files() ([]file, error) {
	binary := "gemello"
	if r.os == "windows" {
		binary += ".exe"
	}
	files := []file{{binary, 0o755, r.binary}, {"THIRD-PARTY-LICENSES", 0o644, r.licenses}}
	from := []string{"LICENSE"}
	if r.os == "linux" {
		from = append(from, "deploy/packaging/gemello.service", "deploy/packaging/gemello.yaml")
	}
	for _, path := range from {
		b, err := os.ReadFile(path)
		if errors.Is(err, fs.ErrNotExist) {
			return nil, fmt.Errorf("%w; start this at the top of the source", err)
		}
		if err != nil {
			return nil, err
		}
		files = append(files, file{filepath.Base(path), 0o644, b})
	}
	return files, nil
}

// systemPackages has nfpm make the .deb and the .rpm by nfpm.yaml, which names what is
// in the environment here.
func (r *release) systemPackages() error {
	dir, err := os.MkdirTemp("", "gemello-packaging-")
	if err != nil {
		return err
	}
	defer os.RemoveAll(dir)
	if err := os.WriteFile(filepath.Join(dir, "gemello"), r.binary, 0o755); err != nil {
		return err
	}
	if err := os.WriteFile(filepath.Join(dir, "THIRD-PARTY-LICENSES"), r.licenses, 0o644); err != nil {
		return err
	}
	for _, kind := range []string{"deb", "rpm"} {
		cmd := exec.Command("go", "tool", "-modfile=.ci/package/go.mod", "nfpm", "package",
			"--config", "deploy/packaging/nfpm.yaml", "--packager", kind, "--target", r.out)
		cmd.Env = append(os.Environ(), "BUILT="+dir, "ARCH="+r.arch, "VERSION="+r.version,
			"SOURCE_DATE_EPOCH="+strconv.FormatInt(r.time.Unix(), 10))
		if text, err := cmd.CombinedOutput(); err != nil {
			return fmt.Errorf("nfpm, %s: %w\n%s", kind, err, text)
		}
	}
	return nil
}
