package folder

import (
	"bytes"
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strconv"
	"strings"

	"go.yaml.in/yaml/v3"

	"github.com/gemello/gemello/api/client"
	"github.com/gemello/gemello/api/resourceapi"
	"github.com/gemello/gemello/device/resource"
)

// defaultName is the name of an exported folder, unless one folder has applied all resources.
const defaultName = "hub"

// Exported is the folder of a hub, before it is written.
type Exported struct {
	Resources []resource.Ref `json:"resources"`
	// Variables has the environment variables that stand for the hub's secrets.
	Variables []string `json:"variables"`
	Warnings  []string `json:"warnings"`

	kinds    []Kind
	manifest Manifest
	files    map[string][]byte
}

// Export reads the resources of a hub that the client's user may see.
func Export(ctx context.Context, c *client.Client, kinds []Kind) (*Exported, error) {
	hub, err := listResources(ctx, c)
	if err != nil {
		return nil, err
	}
	x := &Exported{Resources: []resource.Ref{}, Variables: []string{}, Warnings: []string{}, kinds: kinds, files: map[string][]byte{}}
	for _, kind := range hub.Hidden {
		x.Warnings = append(x.Warnings, fmt.Sprintf("the folder has no %ss, because only an admin can see them", kind.Noun()))
	}
	g := hub.Graph()
	for _, e := range hub.Resources {
		if e.Problem != "" {
			x.Warnings = append(x.Warnings, fmt.Sprintf("the folder lacks the %s: %s", e.Title(), e.Problem))
			delete(g, e.Ref)
		} else if err := x.add(ctx, c, &e.Resource); err != nil {
			return nil, fmt.Errorf("cannot export the %s: %w", e.Title(), err)
		}
	}
	x.manifest = Manifest{Name: defaultName, External: externalOf(g)}
	if len(hub.Hidden) == 0 && len(x.Resources) == len(hub.Resources) {
		x.manifest.Name = ownerOf(hub)
	} else {
		x.manifest.Name += "-part" // under the name of a whole folder, --prune would delete what this folder lacks
	}
	return x, nil
}

// ownerOf returns the folder that has applied all resources, apart from the topics that they have created.
func ownerOf(hub *resourceapi.List) string {
	var owners []string
	for _, e := range hub.Resources {
		if e.Kind != resource.Topic || e.Origin.Folder != "" {
			owners = append(owners, e.Origin.Folder)
		}
	}
	if owners = slices.Compact(owners); len(owners) == 1 && owners[0] != "" {
		return owners[0]
	}
	return defaultName
}

func externalOf(g resource.Graph) []string {
	ids := map[string]bool{}
	index := g.Index()
	for ref := range g {
		for _, read := range index.Missing(ref) {
			ids[externalID(read)] = true
		}
	}
	delete(ids, "")
	return slices.Sorted(maps.Keys(ids))
}

func (k *Kind) fileOf(name string) string { return path.Join(k.Dir, resource.FileName(name)+".yaml") }

func (x *Exported) add(ctx context.Context, c *client.Client, r *resource.Resource) error {
	kind, err := kindOf(x.kinds, r.Ref)
	if err != nil {
		return err
	}
	var root yaml.Node
	if err := yaml.Unmarshal([]byte(r.YAML), &root); err != nil {
		return err
	}
	x.Resources = append(x.Resources, r.Ref)
	if kind.Caution != nil && kind.Caution(r) != "" {
		x.Warnings = append(x.Warnings, kind.Caution(r))
	}
	x.files[kind.fileOf(r.Name)] = []byte(replace(r.YAML, kind.variables(&root), func(v variable) string {
		if v.node.Value != resource.Variable(r.Ref, v.key) {
			return strconv.Quote("$" + v.node.Value) // text that only looks like a variable
		}
		for slices.Contains(x.Variables, VariablePrefix+v.name) { // as for the sinks a-b and a_b
			v.name += "_2"
		}
		x.Variables = append(x.Variables, VariablePrefix+v.name)
		return "${" + v.name + "}"
	}))
	for _, file := range r.Files {
		name := path.Join(kind.Dir, file.Name)
		if !fs.ValidPath(file.Name) || x.files[name] != nil {
			return fmt.Errorf("its file cannot have the name %q; rename the resource", file.Name)
		}
		x.files[name] = []byte(file.Text)
		if file.Sum != "" && kind.Download != nil {
			x.files[name], err = kind.Download(ctx, c, r, file)
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// Write writes the folder into a directory. Without force, it refuses to change a file, which may have comments,
// variables and edits that the hub does not know. It never deletes a file.
func (x *Exported) Write(dir string, force bool) error {
	if err := os.MkdirAll(dir, 0o777); err != nil {
		return err
	}
	root, err := os.OpenRoot(dir)
	if err != nil {
		return err
	}
	defer root.Close()
	x.fitInto(Load(Options{FS: root.FS(), Dir: dir, Kinds: x.kinds, AllowUnset: true, LookupEnv: func(string) (string, bool) { return "", false }}))
	var differing []string
	names := slices.Sorted(maps.Keys(x.files))
	for _, name := range names {
		if old, err := root.ReadFile(name); err == nil && unixLines(old) != unixLines(x.files[name]) {
			differing = append(differing, name)
		} else if err != nil && !errors.Is(err, fs.ErrNotExist) {
			return fmt.Errorf("cannot write %s: %w", filepath.Join(dir, name), reason(err))
		}
	}
	if len(differing) > 0 && !force {
		return fmt.Errorf("%s has other versions of %s; add --force to overwrite them, or export into a new folder", dir, strings.Join(differing, ", "))
	}
	for _, name := range names {
		if err := writeWhole(root, name, x.files[name]); err != nil {
			return fmt.Errorf("cannot write %s: %w", filepath.Join(dir, name), reason(err))
		}
	}
	for _, name := range names {
		if written, _ := root.ReadFile(name); !bytes.Equal(written, x.files[name]) {
			return fmt.Errorf("another file has overwritten %s, because the file system ignores case; rename one of the resources", filepath.Join(dir, name))
		}
	}
	return nil
}

// writeWhole leaves no half of a file behind if the disk is full.
func writeWhole(root *os.Root, name string, content []byte) error {
	temporary := name + "." + rand.Text() + ".tmp"
	if err := errors.Join(root.MkdirAll(path.Dir(name), 0o777), root.WriteFile(temporary, content, 0o666)); err != nil {
		return errors.Join(err, root.Remove(temporary))
	}
	return root.Rename(temporary, name)
}

// fitInto keeps the name of an existing folder, and the names of its files.
func (x *Exported) fitInto(old *Folder) {
	if old.Name != "" {
		x.manifest.Name, x.manifest.TestVariables = old.Name, old.TestVariables
	}
	if old.Name == "" || !slices.Equal(old.External, x.manifest.External) {
		x.files[manifestFile] = []byte(resource.FlatYAML(x.manifest, Manifest{}))
	}
	for _, item := range old.Items {
		switch usual := old.kindAt(item.File.path).fileOf(item.Name); {
		case !slices.Contains(x.Resources, item.Ref):
			x.Warnings = append(x.Warnings, fmt.Sprintf("%s stays, although the hub has not exported the %s", item.File.Name, item.Title()))
		case usual == item.File.path:
		case path.Dir(usual) == path.Dir(item.File.path) && x.files[item.File.path] == nil:
			x.files[item.File.path] = x.files[usual]
			delete(x.files, usual)
		default:
			x.Warnings = append(x.Warnings, fmt.Sprintf("the %s moves from %s to %s; delete the old file if it remains", item.Title(), item.File.Name, old.shown(usual)))
		}
	}
}
