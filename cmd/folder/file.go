package folder

import (
	"bytes"
	"errors"
	"fmt"
	"io/fs"
	"net/url"
	"path"
	"path/filepath"
	"strings"

	"go.yaml.in/yaml/v3"

	"github.com/gemello/gemello/device/resource"
	"github.com/gemello/gemello/internal/textfile"
)

// File is the YAML file of a resource.
type File struct {
	// Name is the file's path for messages.
	Name string
	// YAML is the text with the values of its variables, on the lines of the file. Root is its parsed form.
	YAML []byte
	Root *yaml.Node

	folder    *Folder
	path      string     // within the folder
	variables []variable // in the order of the text
}

// Folder returns the file's folder, which is complete only after [Load] has returned.
func (f *File) Folder() *Folder { return f.folder }

// Stem returns the name that the file's name stands for.
func (f *File) Stem() string {
	stem := strings.TrimSuffix(path.Base(f.path), path.Ext(f.path))
	if name, err := url.PathUnescape(stem); err == nil {
		return name
	}
	return stem
}

// beside returns the path within the folder of a file that f names.
func (f *File) beside(name string) string {
	return path.Join(path.Dir(f.path), strings.ReplaceAll(name, `\`, "/"))
}

// Bytes reads a file of at most limit bytes that f names. The file must be inside the folder.
func (f *File) Bytes(name string, limit int64) ([]byte, error) {
	if path.IsAbs(name) || filepath.IsAbs(name) || !fs.ValidPath(f.beside(name)) {
		return nil, fmt.Errorf("%s is outside the folder; move the file into the folder and give its relative path", name)
	}
	return f.folder.read(f.beside(name), limit)
}

// Text is like [File.Bytes] for text in any common encoding. Lines end as on Unix, so that a checkout on Windows
// is no change.
func (f *File) Text(name string, comments textfile.Comments) (string, error) {
	content, err := f.Bytes(name, textfile.MaxBytes)
	if err != nil {
		return "", err
	}
	text, err := textfile.TextFrom(bytes.NewReader(content), f.folder.shown(f.beside(name)), comments)
	if before, after, _ := strings.Cut("\n"+string(text), "\n<<<<<<< "); strings.Contains(after, "\n>>>>>>> ") { // a template would take them for text
		return "", fmt.Errorf("%s:%d: the file has the markers of a merge conflict; resolve the conflict", f.folder.shown(f.beside(name)), 1+strings.Count(before, "\n"))
	}
	return unixLines(text), err
}

func unixLines(text []byte) string { return strings.ReplaceAll(string(text), "\r\n", "\n") }

// Errorf returns an error that begins with the file and line of a setting, whose key is as [resource.Walk] names
// it. line counts from 1 in the setting's text or in the file that the setting names, or is 0.
func (f *File) Errorf(key string, line int, format string, args ...any) error {
	found, exact := f.Root, false
	resource.Walk("", f.Root, func(at string, n *yaml.Node) bool {
		same := at == key || at == key+"_file"
		if same || strings.HasPrefix(key, at+".") || strings.HasPrefix(key, at+"[") {
			found, exact = n, same
		}
		return true
	})
	name, number := f.Name, found.Line
	switch named := f.beside(strings.TrimPrefix(found.Value, "@")); {
	case !exact || line == 0:
	case f.folder.used[named]:
		name, number = f.folder.shown(named), line
	case found.Style == yaml.LiteralStyle:
		number += line
	}
	return fmt.Errorf("%s:%d: %w", name, number, fmt.Errorf(format, args...))
}

// shown returns a path within the folder as the user would type it.
func (f *Folder) shown(name string) string { return filepath.Join(f.Dir, filepath.FromSlash(name)) }

func (f *Folder) read(name string, limit int64) (content []byte, err error) {
	info, err := fs.Stat(f.FS, name)
	switch {
	case err != nil:
	case !info.Mode().IsRegular():
		err = errors.New("it is not a regular file")
	case info.Size() > limit:
		err = fmt.Errorf("the file is larger than the limit of %d KiB", limit>>10)
	default:
		f.used[name] = true
		content, err = fs.ReadFile(f.FS, name)
	}
	if err != nil {
		return nil, fmt.Errorf("cannot read %s: %w", f.shown(name), reason(err))
	}
	return content, nil
}

// reason returns the cause of a file's error, without the name of the system call.
func reason(err error) error {
	if failed, ok := errors.AsType[*fs.PathError](err); ok {
		err = failed.Err
	}
	if strings.Contains(err.Error(), "escapes from parent") { // package os does not export this error
		return errors.New("a symbolic link leads outside the folder; replace the link with a copy")
	}
	return err
}
