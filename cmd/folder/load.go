package folder

import (
	"bytes"
	"errors"
	"fmt"
	"io/fs"
	"path"
	"regexp"
	"slices"
	"strings"
	"sync"

	"go.yaml.in/yaml/v3"

	"github.com/gemello/gemello/device/resource"
	"github.com/gemello/gemello/hub/config"
	"github.com/gemello/gemello/internal/spelling"
	"github.com/gemello/gemello/internal/textfile"
)

// Options say how a folder is read.
type Options struct {
	// FS has the files. It must not follow links that lead outside; see [os.Root].
	FS fs.FS
	// Dir is the folder's path for messages.
	Dir   string
	Kinds []Kind
	// LookupEnv reads the environment.
	LookupEnv func(string) (string, bool)
	// AllowUnset gives unset variables a stand-in. Such a folder must not be applied.
	AllowUnset bool
}

// Folder is a loaded folder.
type Folder struct {
	Options
	Manifest
	Items []*Item
	// Cases has the paths in FS of the files with test cases.
	Cases []string
	// Errors has all mistakes, so that one run shows them all.
	Errors   []error
	Warnings []string

	byRef    map[resource.Ref]*Item
	values   map[string]string      // of the variables, by name
	used     map[string]bool        // the files that were read
	skipped  []string               // files that may have been meant as resources
	unloaded map[resource.Kind]bool // kinds that lack an item, so that their readers cannot be checked
}

var (
	// Editors leave such files behind. No result of [resource.FileName] with .yaml looks like them.
	backupPattern = regexp.MustCompile(`(?i)^[.#~]|~$|\.(bak|orig|rej|old|save|swp|tmp)$|^(node_modules|__MACOSX)$`)
	// A merge tool leaves such files behind, but a resource can have such a name too.
	mergePattern = regexp.MustCompile(`_(BASE|LOCAL|REMOTE|BACKUP)_\d+(\.\w+)$`)
	yamlPattern  = regexp.MustCompile(`(?i)\.ya?ml$`)
	casePattern  = regexp.MustCompile(`(?i)(^|\.)case\.ya?ml$|^testConfig\.json$`)
)

// Load reads and compiles all files of a folder.
func Load(o Options) *Folder {
	f := &Folder{Options: o, byRef: map[resource.Ref]*Item{}, values: map[string]string{}, used: map[string]bool{}, unloaded: map[resource.Kind]bool{}}
	f.fail(f.loadManifest())
	for _, name := range f.walk(".") {
		if !f.used[name] {
			f.skip(name)
		}
	}
	if len(f.used) == 0 && len(f.Errors) == 0 {
		f.fail(fmt.Errorf("%s has neither %s nor any resource; check the path, or create the folder with gemello export", o.Dir, manifestFile))
	}
	return f
}

// walk loads the resources below a directory, and returns the other files.
func (f *Folder) walk(dir string) (others []string) {
	f.fail(fs.WalkDir(f.FS, dir, func(name string, d fs.DirEntry, err error) error {
		ignored := name != "." && backupPattern.MatchString(path.Base(name))
		switch kind := f.kindAt(name); {
		case err != nil:
			return fmt.Errorf("cannot read %s: %w", f.shown(name), reason(err))
		case ignored && d.IsDir():
			f.skipBackup(name)
			return fs.SkipDir
		case ignored || d.IsDir():
		case casePattern.MatchString(d.Name()):
			f.Cases = append(f.Cases, name)
		case kind != nil && yamlPattern.MatchString(name) && f.isLeftOfMerge(name):
			f.Warnings = append(f.Warnings, f.shown(name)+" is ignored, because it seems to be left over from a merge; delete the file, or give its resource the file's name")
		case kind != nil && yamlPattern.MatchString(name):
			f.loadItem(kind, name)
		case d.Type() == fs.ModeSymlink && slices.ContainsFunc(f.Kinds, func(k Kind) bool { return k.Dir == name }):
			others = append(others, f.walk(name)...) // Kubernetes mounts a ConfigMap that way
		case d.Type() == fs.ModeSymlink && path.Ext(name) == "" && f.kindAt(name+"/") != nil:
			f.fail(fmt.Errorf("%s is a symbolic link; replace the link with a directory", f.shown(name)))
		default:
			others = append(others, name)
		}
		return nil
	}))
	return others
}

// isLeftOfMerge reports whether a file such as hot_BASE_12.yaml is a merge tool's copy of another file.
func (f *Folder) isLeftOfMerge(name string) bool {
	if !mergePattern.MatchString(name) {
		return false
	}

	// Each exported file has its resource's name. An enrichment calls it key.
	var content struct{ Name, Key string }
	if file, err := f.parse(name); err == nil {
		_ = file.Root.Decode(&content) // a file of another form has no name
	}
	own := path.Base(strings.TrimSuffix(name, path.Ext(name)))
	if resource.FileName(content.Name) == own || resource.FileName(content.Key) == own {
		return false
	}

	original := mergePattern.ReplaceAllString(name, "$2")
	_, err := fs.Stat(f.FS, original)
	return err == nil || resource.FileName(content.Name)+path.Ext(name) == path.Base(original)
}

func (f *Folder) fail(err error) {
	if err != nil {
		f.Errors = append(f.Errors, err)
	}
}

// kindAt returns the kind with the innermost directory that contains a file, or nil.
func (f *Folder) kindAt(name string) (found *Kind) {
	for i, k := range f.Kinds {
		if strings.HasPrefix(name, k.Dir+"/") && (found == nil || len(k.Dir) > len(found.Dir)) {
			found = &f.Kinds[i]
		}
	}
	return found
}

// skip deals with a file that is no resource, and that no resource names.
func (f *Folder) skip(name string) {
	var dirs []string
	for _, k := range f.Kinds {
		dirs = append(dirs, k.Dir)
	}
	dir, _, _ := strings.Cut(name, "/")
	extension := strings.ToLower(path.Ext(name))
	nearlyYAML := extension == "" || strings.HasPrefix(extension, ".y") || yamlPattern.MatchString(strings.TrimSuffix(name, path.Ext(name)))
	switch meant := spelling.Nearest(dir, dirs); {
	case yamlPattern.MatchString(name) && meant != "" && dir != "tests":
		f.fail(fmt.Errorf("%s: unknown directory %s; did you mean %s?", f.shown(name), dir, meant))
	case yamlPattern.MatchString(name), nearlyYAML && f.kindAt(name) != nil:
		f.skipped = append(f.skipped, name)
		f.Warnings = append(f.Warnings, f.shown(name)+" is ignored, because a resource must be a .yaml file in a directory such as pipelines or alarms")
	case f.kindAt(name) != nil && !slices.Contains([]string{".sql", ".js", ".csv", ".md"}, extension):
		f.skipped = append(f.skipped, name) // without a warning, because a test case may name the file
	}
}

// skipBackup notes the files of a directory such as alarms.bak if the original directory is gone.
func (f *Folder) skipBackup(dir string) {
	original, _, _ := strings.Cut(strings.Trim(dir, ".#~"), ".")
	if _, err := fs.Stat(f.FS, original); err != nil && f.kindAt(original+"/") != nil {
		files, _ := fs.Glob(f.FS, dir+"/*") // a name that is no pattern matches nothing
		f.skipped = append(f.skipped, files...)
	}
}

// Find returns the item of a resource, or nil.
func (f *Folder) Find(ref resource.Ref) *Item { return f.byRef[ref] }

// parse reads a YAML file without substituting.
func (f *Folder) parse(name string) (*File, error) {
	file := &File{Name: f.shown(name), folder: f, path: name}
	text, err := file.Text(path.Base(name), textfile.HashComments)
	if err != nil {
		return nil, err
	}
	return file, file.setYAML(text)
}

func (f *File) setYAML(text string) (err error) {
	f.YAML = []byte(text)
	f.Root, err = config.ParseYAML(f.Name, f.YAML)
	switch {
	case err != nil && bytes.Contains(f.YAML, []byte("${")):
		return fmt.Errorf(`%w; between brackets or braces, a variable needs quotes, as in ["${NAME}"]`, err)
	case err == nil && (f.Root == nil || f.Root.Tag == "!!null"):
		return fmt.Errorf("%s:1: the file is empty; complete or delete the file", f.Name)
	}
	return err
}

func (f *Folder) loadItem(kind *Kind, name string) {
	var item *Item
	file, err := f.parse(name)
	if err == nil {
		item, err = f.compile(kind, file)
	}
	f.fail(err)
	if item == nil {
		f.unloaded[kind.Kind] = true
	} else if first := f.Find(item.Ref); first != nil {
		f.fail(file.Errorf("name", 0, "%s also defines the %s; rename or delete one of them", first.File.Name, item.Title()))
	} else {
		f.Items = append(f.Items, item)
		f.byRef[item.Ref] = item
	}
}

// compile returns the item of a file. Both results are nil if the file cannot be checked without its variables.
func (f *Folder) compile(kind *Kind, file *File) (*Item, error) {
	unset, err := f.readVariables(kind, file)
	if err != nil {
		return nil, err
	}
	item, err := kind.loadWith(*file, f.values)
	for _, v := range unset {
		if err != nil && strings.Contains(err.Error(), fmt.Sprintf("%s:%d:", file.Name, v.node.Line)) {
			f.Warnings = append(f.Warnings, file.Errorf(v.key, 0, "the file cannot be checked without %s%s", VariablePrefix, v.name).Error())
			return item, nil
		}
	}
	if err == nil && len(file.variables) > 0 {
		if blank, err := kind.loadWith(*file, nil); err == nil {
			item.blank = blank.Resource
		}
	}
	return item, err
}

// readVariables finds the variables of a file, reads their values, and returns the variables that have none.
func (f *Folder) readVariables(kind *Kind, file *File) (unset []variable, err error) {
	file.variables = kind.variables(file.Root)
	kind.eachValue(file.Root, func(key string, n *yaml.Node) {
		if strings.Contains(n.Value, "${") && !slices.ContainsFunc(file.variables, func(v variable) bool { return v.node == n }) {
			f.Warnings = append(f.Warnings, file.Errorf(key, 0, "%s stays as it is written, because only a whole value ${NAME} is substituted", key).Error())
		}
	})
	for _, v := range file.variables {
		switch value, _ := f.LookupEnv(VariablePrefix + v.name); {
		case v.literal:
		case v.key == "name":
			err = errors.Join(err, file.Errorf(v.key, 0, "the name cannot be a variable, because it identifies the resource on every hub"))
		case strings.TrimSpace(value) != "":
			f.values[v.name] = strings.TrimRight(value, "\r\n")
		case f.AllowUnset:
			unset = append(unset, v)
		default:
			err = errors.Join(err, file.Errorf(v.key, 0, "%s needs the environment variable %s%s, which is unset or empty", v.key, VariablePrefix, v.name))
		}
	}
	return unset, err
}

func (k *Kind) loadWith(file File, values map[string]string) (*Item, error) {
	if len(file.variables) > 0 {
		if err := file.setYAML(k.substitute(string(file.YAML), file.variables, values)); err != nil {
			return nil, err
		}
	}
	for _, left := range k.variables(file.Root) {
		if file.IsVariable(left.key) {
			return nil, file.Errorf(left.key, 0, "the value of %s is still a variable after substitution; write ${NAME} without escapes, and give it a plain value", left.key)
		}
	}
	item, err := k.Load(&file)
	if item != nil {
		item.File = &file
	}
	if item != nil && item.Uses != nil {
		item.Uses = sync.OnceValue(item.Uses)
	}
	return item, err
}
