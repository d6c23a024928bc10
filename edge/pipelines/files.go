package pipelines

import (
	"context"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"sync"

	"github.com/gemello/gemello/device/manifest"
	"github.com/gemello/gemello/internal/wholefile"
)

// maxFile is the size of the largest file that a hub stores.
const maxFile = 16 << 20

// cache keeps the files of the modules in a directory, each under its SHA-256.
//
// A file stays while a module of the last good deployment, or of a recent attempt at a deployment,
// names it. So a deployment that fails cannot take away what the running modules need to restart.
type cache struct {
	dir   string
	fetch func(ctx context.Context, sha256 string) (io.ReadCloser, error)

	mu      sync.Mutex // guards holders, and is held while files are written or removed
	holders []holder   // oldest first
}

// holder names the files that one module needs.
type holder struct {
	module string
	good   bool // the settings are those of a deployment that was applied
	hashes []string
}

// read returns the content of a file, which it downloads unless the cache has an intact copy.
func (c *cache) read(ctx context.Context, f file) ([]byte, error) {
	path := filepath.Join(c.dir, f.SHA256)
	if content, err := os.ReadFile(path); err == nil && hashOf(content) == f.SHA256 {
		return content, nil
	}
	content, err := c.download(ctx, f.SHA256)
	if err != nil {
		return nil, fmt.Errorf("cannot download the file %.128q from the hub: %w", f.Name, err)
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	if err = os.MkdirAll(c.dir, 0o700); err == nil {
		err = wholefile.Write(path, content, 0o600)
	}
	if err != nil {
		return nil, fmt.Errorf("cannot store the file %.128q: %w", f.Name, err)
	}
	return content, nil
}

func (c *cache) download(ctx context.Context, hash string) ([]byte, error) {
	body, err := c.fetch(ctx, hash)
	if err != nil {
		return nil, err
	}
	defer body.Close()
	content, err := io.ReadAll(io.LimitReader(body, maxFile+1))
	switch {
	case err != nil:
		return nil, err
	case len(content) > maxFile:
		return nil, fmt.Errorf("the file is larger than %d MiB, which is the limit for a file of an edge deployment", maxFile>>20)
	case hashOf(content) != hash:
		return nil, fmt.Errorf("the downloaded file does not have the SHA-256 %s that the deployment specifies", hash)
	}
	return content, nil
}

func hashOf(content []byte) string {
	sum := sha256.Sum256(content)
	return hex.EncodeToString(sum[:])
}

// hold replaces the files that a module needs in the good deployment, or in an attempt.
func (c *cache) hold(h holder) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.holders = append(slices.DeleteFunc(c.holders, func(o holder) bool { return o.module == h.module && o.good == h.good }), h)
	if len(c.holders) > 2*manifest.MaxModules { // failed deployments may use ever new names
		if i := slices.IndexFunc(c.holders, func(o holder) bool { return !o.good }); i >= 0 {
			c.holders = slices.Delete(c.holders, i, i+1)
		}
	}
}

// release forgets a module.
func (c *cache) release(module string) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.holders = slices.DeleteFunc(c.holders, func(h holder) bool { return h.module == module })
}

// prune removes the files that no module holds.
func (c *cache) prune() error {
	c.mu.Lock()
	defer c.mu.Unlock()
	entries, err := os.ReadDir(c.dir)
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	for _, e := range entries {
		if !slices.ContainsFunc(c.holders, func(h holder) bool { return slices.Contains(h.hashes, e.Name()) }) {
			err = errors.Join(err, os.Remove(filepath.Join(c.dir, e.Name())))
		}
	}
	return err
}
