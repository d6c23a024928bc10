package store

import (
	"cmp"
	"context"
	"errors"
	"io/fs"
	"os"
	"slices"
	"strings"
)

// Entry is a blob in a list, or with Prefix alone what many blobs have in common.
type Entry struct {
	Name string
	Properties
	Prefix bool
}

// weight estimates the bytes that an entry takes in memory.
func (e *Entry) weight() int {
	n := len(e.Name) + len(e.ContentType) + len(e.ContentEncoding) + len(e.ContentLanguage) + len(e.ContentDisposition) + len(e.CacheControl)
	if e.Copy != nil {
		n += len(e.Copy.Source)
	}
	for name, value := range e.Metadata {
		n += 64 + len(name) + len(value)
	}
	return n
}

// Query asks for a part of a container's blobs.
type Query struct {
	Container string
	Prefix    string
	From      string // the first name; "" for the beginning
	Delimiter string // names are cut behind the first of these after the prefix; "" for none
	Max       int
}

const (
	// maxPageBytes ends a page before Query.Max when its names, headers and metadata are large.
	maxPageBytes = 2 << 20
	// listBatch is how many entries of one directory a list keeps in memory.
	listBatch = 8192
)

// List returns blobs in the order of their names, and where the next list begins; "" at the
// end. A page may have fewer than q.Max entries and still not be the last. Blobs that are made or
// deleted meanwhile may be in it or not.
func (s *Store) List(ctx context.Context, q Query) (entries []Entry, next string, err error) {
	l := &lister{store: s, Query: q, batch: listBatch}
	err = l.run(ctx)
	return l.entries, l.next, err
}

// lister fills one page in a single walk, in the order of the blobs' names. It moves Query.From
// past everything that it has dealt with, including all names under a common prefix.
type lister struct {
	store *Store
	Query
	batch int

	entries []Entry
	weight  int
	next    string
}

// item is an entry of a directory.
type item struct {
	name string // of the blob; of a directory with its slash, which is how its blobs sort
	file string
	dir  bool
}

func (l *lister) run(ctx context.Context) error {
	if _, err := l.store.Container(l.Container); err != nil {
		return err
	}
	base := l.Prefix[:strings.LastIndex(l.Prefix, "/")+1]
	dir := l.Container
	if base != "" {
		at, err := Ref{l.Container, strings.TrimSuffix(base, "/")}.path()
		if err != nil {
			return nil //nolint:nilerr // no blob's name begins so
		}
		dir = at
	}
	if err := l.walk(ctx, l.store.root, dir, base); !errors.Is(err, fs.SkipAll) {
		return err
	}
	return nil
}

// walk lists the directory whose blobs' names begin with base. It returns fs.SkipAll when the page
// is complete.
func (l *lister) walk(ctx context.Context, parent *os.Root, name, base string) error {
	dir, err := parent.OpenRoot(name)
	if err != nil {
		if info, e := parent.Lstat(name); errors.Is(e, fs.ErrNotExist) || isNotDir(e) || e == nil && !info.IsDir() {
			return nil
		}
		return err
	}
	defer dir.Close()
	for more := true; more && !l.passed(base); {
		var items []item
		items, more, err = l.firstItems(ctx, dir, base)
		if errors.Is(err, fs.ErrNotExist) {
			return nil
		}
		if err != nil {
			return err
		}
		for _, i := range items {
			if err := l.visit(ctx, dir, i); err != nil {
				return err
			}
		}
	}
	return nil
}

// passed reports whether all names that begin with prefix lie before From.
func (l *lister) passed(prefix string) bool {
	return prefix < l.From && !strings.HasPrefix(l.From, prefix)
}

func (l *lister) skips(i item) bool {
	if i.dir {
		return l.passed(i.name)
	}
	return i.name < l.From
}

// firstItems returns the first items of a directory that the page may need, sorted, and whether
// more follow.
func (l *lister) firstItems(ctx context.Context, dir *os.Root, base string) (items []item, more bool, err error) {
	trim := func() {
		slices.SortFunc(items, func(a, b item) int { return cmp.Compare(a.name, b.name) })
		if len(items) > l.batch {
			items, more = items[:l.batch], true
		}
	}
	err = eachName(ctx, dir, ".", func(file string) error {
		name, ok := segment(file)
		name = base + name
		if !ok || !strings.HasPrefix(name, l.Prefix) || l.passed(name+"/") || more && name > items[l.batch-1].name {
			return nil
		}
		info, err := dir.Lstat(file)
		if errors.Is(err, fs.ErrNotExist) {
			return nil
		}
		if err != nil {
			return err
		}
		i := item{name, file, info.IsDir()}
		if i.dir {
			i.name += "/"
		}
		if !l.skips(i) {
			items = append(items, i)
		}
		if len(items) == 2*l.batch {
			trim()
		}
		return nil
	})
	trim()
	return items, more, err
}

// visit adds what one item contributes to the page.
func (l *lister) visit(ctx context.Context, dir *os.Root, i item) error {
	if err := ctx.Err(); err != nil || l.skips(i) {
		return err
	}
	common := ""
	if at := strings.Index(i.name[len(l.Prefix):], l.Delimiter); l.Delimiter != "" && at >= 0 {
		common = i.name[:len(l.Prefix)+at+len(l.Delimiter)]
	}
	if i.dir && common == "" {
		if err := l.walk(ctx, dir, i.file, i.name); err != nil {
			return err
		}
		return l.pass(i.name)
	}
	if i.dir {
		found, err := hasBlob(ctx, dir, i.file)
		if err != nil {
			return err
		}
		if !found {
			return l.pass(i.name)
		}
	}
	if len(l.entries) >= l.Max || l.weight >= maxPageBytes {
		l.next = i.name
		return fs.SkipAll
	}
	if common != "" {
		l.add(Entry{Name: common, Prefix: true})
		return l.pass(common)
	}
	l.From = i.name + "\x00"
	p, err := l.store.Stat(ctx, Ref{l.Container, i.name})
	if errors.Is(err, ErrNotFound) || errors.Is(err, ErrName) {
		return nil
	}
	if err == nil {
		l.add(Entry{Name: i.name, Properties: p})
	}
	return err
}

func (l *lister) add(e Entry) {
	l.entries = append(l.entries, e)
	l.weight += e.weight()
}

// pass moves From behind all names that begin with prefix. It returns fs.SkipAll if no name can
// follow them.
func (l *lister) pass(prefix string) error {
	b := []byte(prefix)
	for len(b) > 0 && b[len(b)-1] == 0xff {
		b = b[:len(b)-1]
	}
	if len(b) == 0 {
		return fs.SkipAll
	}
	b[len(b)-1]++
	l.From = max(l.From, string(b))
	return nil
}

// hasBlob reports whether there is any blob below a directory, without reading all of it.
func hasBlob(ctx context.Context, parent *os.Root, name string) (bool, error) {
	dir, err := parent.OpenRoot(name)
	if err == nil {
		defer dir.Close()
		err = eachName(ctx, dir, ".", func(file string) error {
			if _, ok := segment(file); !ok {
				return nil
			}
			info, err := dir.Lstat(file)
			found := err == nil && info.Mode().IsRegular()
			if err == nil && info.IsDir() {
				found, err = hasBlob(ctx, dir, file)
			}
			if found {
				return fs.SkipAll
			}
			if errors.Is(err, fs.ErrNotExist) {
				return nil
			}
			return err
		})
	}
	if errors.Is(err, fs.SkipAll) {
		return true, nil
	}
	if errors.Is(err, fs.ErrNotExist) {
		return false, nil
	}
	return false, err
}
