package logins

import (
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"runtime"
	"strings"
	"time"

	"github.com/gemello/gemello/internal/wholefile"
)

// format is the version of a login's file.
const format = 1

// Login is the credential for one hub.
type Login struct {
	URL     string    `json:"url"`          // of the admin listener
	CA      string    `json:"ca,omitempty"` // the absolute path of the file that verifies the listener
	Actor   string    `json:"actor"`
	Token   string    `json:"token"`
	Expires time.Time `json:"expires"`
}

type stored struct {
	Format int `json:"format"`
	Login
}

// Dir is the directory of a user's logins. The empty Dir has no logins.
type Dir string

// DirOf returns the directory that an environment implies, or "" if it names no home directory.
func DirOf(lookupEnv func(string) (string, bool)) Dir {
	variable, below := "XDG_CONFIG_HOME", ""
	if runtime.GOOS == "windows" {
		variable = "AppData"
	}
	base, _ := lookupEnv(variable)
	if !filepath.IsAbs(base) {
		base, _ = lookupEnv("HOME")
		below = ".config"
	}
	if !filepath.IsAbs(base) {
		return ""
	}
	return Dir(filepath.Join(base, below, "gemello", "logins"))
}

// File returns the path of the login for a URL.
func (d Dir) File(url string) string {
	sum := sha256.Sum256([]byte(strings.TrimSuffix(url, "/")))
	return filepath.Join(string(d), hex.EncodeToString(sum[:8])+".json")
}

// Create creates the directory, for its owner only.
func (d Dir) Create() error {
	if d == "" {
		return errors.New("cannot store a login, because there is no home directory; set HOME or XDG_CONFIG_HOME")
	}
	if err := os.MkdirAll(string(d), 0o700); err != nil {
		return fmt.Errorf("cannot store a login: %w", err)
	}
	return nil
}

// Save stores a login with mode 0600 in a directory that exists. It replaces an earlier login for the URL.
func (d Dir) Save(l Login) error {
	b, err := json.Marshal(stored{format, l})
	if err != nil {
		return fmt.Errorf("cannot encode the login for %s: %w", l.URL, err)
	}
	return wholefile.Write(d.File(l.URL), append(b, '\n'), 0o600)
}

// Find returns the login for a URL, even if it has expired. It returns false if there is none.
func (d Dir) Find(url string) (Login, bool, error) {
	if d == "" {
		return Login{}, false, nil
	}
	l, err := read(d.File(url))
	if errors.Is(err, fs.ErrNotExist) || err == nil && l.URL != strings.TrimSuffix(url, "/") {
		return Login{}, false, nil
	}
	return l, err == nil, err
}

// All returns the logins that can be read.
func (d Dir) All() (list []Login) {
	files, _ := os.ReadDir(string(d)) // a missing directory has no logins
	for _, f := range files {
		name := filepath.Join(string(d), f.Name())
		if l, err := read(name); err == nil && d.File(l.URL) == name {
			list = append(list, l)
		}
	}
	return list
}

// Remove deletes the login for a URL.
func (d Dir) Remove(url string) error {
	if err := os.Remove(d.File(url)); err != nil {
		return fmt.Errorf("cannot delete the login for %s: %w", url, err)
	}
	return nil
}

func read(name string) (Login, error) {
	b, err := os.ReadFile(name)
	if err != nil {
		return Login{}, fmt.Errorf("cannot read a login: %w", err)
	}
	var s stored
	if json.Unmarshal(b, &s) != nil || s.Format != format {
		return Login{}, fmt.Errorf("the login in %s is damaged, or from a newer version of gemello; delete the file, and run gemello login", name)
	}
	return s.Login, nil
}
