package console

import (
	"bytes"
	"compress/gzip"
	"crypto/sha256"
	"encoding/base64"
	"errors"
	"fmt"
	"html"
	"io/fs"
	"maps"
	"path"
	"slices"
	"strings"
)

// index is the one page; all places of the console are fragments of its address.
const index = "index.html"

// style is the style of what all screens have, and that under which all styles are served.
const style = "console.css"

// kinds has the types of the files that are served. Others in the directory, such as
// types and notes for those who write it, are no part of the console.
var kinds = map[string]string{
	".css":  "text/css; charset=utf-8",
	".html": "text/html; charset=utf-8",
	".js":   "text/javascript; charset=utf-8",
	".svg":  "image/svg+xml",
}

// pages are the console's files by their path.
type pages map[string]*file

type file struct {
	kind    string
	tag     string // of the content
	plain   []byte
	gzipped []byte // nil: not compressed
}

// newFile returns a text file with its compressed form.
func newFile(kind string, text []byte) *file {
	return &file{kind: kind, tag: tagOf(text), plain: text, gzipped: gzipped(text)}
}

func tagOf(content []byte) string {
	sum := sha256.Sum256(content)
	return base64.RawURLEncoding.EncodeToString(sum[:12])
}

// load reads the files of a directory, and joins and compresses them.
func load(dir fs.FS) (pages, error) {
	names, err := list(dir)
	if err != nil {
		return nil, err
	}
	all := pages{}
	for _, name := range names {
		text, err := fs.ReadFile(dir, name)
		if err != nil {
			return nil, err
		}
		all[name] = &file{kind: kinds[path.Ext(name)], plain: text}
	}
	if all[index] == nil {
		return nil, fmt.Errorf("%s is missing", index)
	}
	if err := all.join(); err != nil {
		return nil, err
	}
	for name, f := range all {
		all[name] = newFile(f.kind, f.plain)
	}
	return all, nil
}

// loadOne reads one file of a directory as it is written, and completes the head if the file is the
// page. The result is empty if the console has no such file.
func loadOne(dir fs.FS, name string) (pages, error) {
	kind := kinds[path.Ext(name)]
	if kind == "" || !fs.ValidPath(name) {
		return nil, nil
	}
	text, err := fs.ReadFile(dir, name)
	if errors.Is(err, fs.ErrNotExist) && name != index {
		return nil, nil
	} else if err != nil {
		return nil, err
	}
	if name == index {
		names, err := list(dir)
		if err != nil {
			return nil, err
		}
		if text, err = complete(text, names); err != nil {
			return nil, err
		}
	}
	return pages{name: {kind: kind, tag: tagOf(text), plain: text}}, nil
}

// list returns the sorted names of the console's files in a directory.
func list(dir fs.FS) (names []string, err error) {
	err = fs.WalkDir(dir, ".", func(name string, d fs.DirEntry, err error) error {
		if err == nil && !d.IsDir() && kinds[path.Ext(name)] != "" {
			names = append(names, name)
		}
		return err
	})
	slices.Sort(names)
	return names, err
}

// join makes the scripts of bundle and one style of all styles, without what only people
// need. A script that the page loads by itself is no module and stays.
func (p pages) join() error {
	script, sheet := p[entry], p[style]
	if script == nil || sheet == nil {
		return fmt.Errorf("cannot build the web console because the file %s or %s is missing", entry, style)
	}
	modules, styles := map[string][]byte{}, []byte(nil)
	for _, name := range slices.Sorted(maps.Keys(p)) {
		f := p[name]
		switch path.Ext(name) {
		case ".js":
			text := lean(f.plain, true)
			if bytes.Contains(p[index].plain, []byte(`<script src="`+name+`"`)) {
				f.plain = text
				continue
			}
			modules[name] = text
			delete(p, name)
		case ".css":
			styles = append(styles, lean(f.plain, false)...)
			delete(p, name)
		}
	}
	sheet.plain = styles
	p[style] = sheet
	scripts, err := bundle(modules, onDemand)
	for name, text := range scripts {
		p[name] = &file{kind: script.kind, plain: text}
	}
	return err
}

// complete links all modules and styles from the head, so that the browser asks for them
// at once and not for each after the one that imports it.
func complete(page []byte, names []string) ([]byte, error) {
	head, rest, ok := bytes.Cut(page, []byte("</head>"))
	if !ok {
		return nil, errors.New(index + " has no </head> tag to insert the links before")
	}
	var links strings.Builder
	for _, name := range names {
		at := `href="` + html.EscapeString(name) + `"`
		if bytes.Contains(head, []byte(at)) || bytes.Contains(head, []byte(`src="`+name+`"`)) {
			continue
		}
		switch path.Ext(name) {
		case ".css":
			fmt.Fprintf(&links, "<link rel=\"stylesheet\" %s>\n", at)
		case ".js":
			fmt.Fprintf(&links, "<link rel=\"modulepreload\" %s>\n", at)
		}
	}
	return slices.Concat(head, []byte(links.String()), []byte("</head>"), rest), nil
}

func gzipped(text []byte) []byte {
	var out bytes.Buffer
	w, err := gzip.NewWriterLevel(&out, gzip.BestCompression)
	if err != nil {
		panic(err) // the level is one of the package's
	}
	w.Write(text) //nolint:errcheck // a buffer takes all
	w.Close()
	return out.Bytes()
}
