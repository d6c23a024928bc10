package folder

import (
	"io/fs"
	"reflect"
	"slices"
	"strings"

	"github.com/gemello/gemello/device/alarm"
	"github.com/gemello/gemello/device/resource"
	"github.com/gemello/gemello/hub/config"
	"github.com/gemello/gemello/internal/topicname"
	"github.com/gemello/gemello/persistence/eventlog"
)

const manifestFile = "hub.yaml"

// Manifest is the content of hub.yaml.
type Manifest struct {
	// Name marks the resources that the folder applies. It is empty if the folder has no hub.yaml.
	Name string `yaml:"name"`
	// External lists what the folder reads but does not define, such as field/battery or sink/pager.
	External []string `yaml:"external"`
	// TestVariables has entries NAME=VALUE, so that test cases give the same result in each stage.
	TestVariables []string `yaml:"test_variables" split:"never"`
}

func (f *Folder) loadManifest() error {
	for _, name := range []string{manifestFile, "hub.yml"} {
		if _, err := fs.Lstat(f.FS, name); err != nil {
			continue
		}
		file, err := f.parse(name)
		if err != nil {
			return err
		}
		if err := config.DecodeLeafOrStruct(file.Name, "", file.Root, reflect.ValueOf(&f.Manifest).Elem(), map[string]string{}); err != nil {
			return err
		}
		if topicname.Check(f.Name) != nil {
			return file.Errorf("name", 0, "the folder needs a name of %s", topicname.Allowed)
		}
		break
	}
	return nil
}

// ForTests returns the folder as its test cases see it.
func (f *Folder) ForTests() *Folder {
	if len(f.TestVariables) == 0 {
		return f
	}
	o := f.Options
	o.LookupEnv = func(name string) (string, bool) {
		for _, entry := range f.TestVariables {
			if value, ok := strings.CutPrefix(VariablePrefix+entry, name+"="); ok {
				return value, true
			}
		}
		return f.LookupEnv(name)
	}
	return Load(o)
}

// externalID returns the entry of [Manifest.External] for a read, or "" if every hub provides what is read.
func externalID(read resource.Link) string {
	isOwn := func(topic string) bool { return strings.HasSuffix(read.Name, "."+topic) } // the hub's name is not known
	switch {
	case read.Name == StandIn:
		return ""
	case read.Kind != resource.Topic:
	case read.Field != "" && read.Name == resource.Devices:
		return "field/" + read.Field
	case read.Field != "":
		return read.ID() + "/" + read.Field
	case read.Name == resource.Devices, read.Name == alarm.DefaultEventsTopic,
		slices.ContainsFunc([]string{eventlog.TopicEvents, eventlog.TopicTwins, eventlog.TopicLate, eventlog.TopicDeadLetter}, isOwn):
		return ""
	}
	return read.ID()
}

// Graph returns the graph of the folder's resources.
func (f *Folder) Graph() resource.Graph {
	g := resource.Graph{}
	for _, item := range f.Items {
		g.Put(item.Ref, item.Resource)
	}
	return g
}

// CheckLinks adds an error for each read that neither the folder, nor its list of external names, nor one of the
// other resources provides.
func (f *Folder) CheckLinks(others resource.Graph) {
	own, elsewhere := f.Graph().Index(), others.Index()
	external := map[string]bool{}
	for _, id := range f.External {
		external[strings.ToLower(id)] = true
	}

	for _, item := range f.Items {
		if item.Check != nil {
			f.fail(item.Check(f))
		}

		reported := map[string]bool{}
		for _, read := range own.Missing(item.Ref) {
			id, use := externalID(read), resource.Use{By: item.Ref, Link: read}.String()
			mayExist := external[strings.ToLower(id)] || f.mayProvide(own, read) || len(elsewhere.Providers(read)) > 0
			if id == "" || mayExist || reported[use] {
				continue
			}

			reported[use] = true
			f.fail(item.File.Errorf(read.Key, read.Line, "%s, which nothing in the folder provides; correct the name, or list %s under external in %s", use, id, manifestFile))
		}
	}
}

// mayProvide reports whether a file with a mistake or an unset variable may provide what is read.
func (f *Folder) mayProvide(own *resource.Index, read resource.Link) bool {
	switch {
	case read.Kind != resource.Topic:
		return f.unloaded[read.Kind]
	case read.Name == resource.Devices:
		return f.unloaded[resource.Type]
	}
	unnamed := own.Providers(resource.Link{Ref: resource.Topic.Named(StandIn)})
	return f.unloaded[resource.Topic] || f.unloaded[resource.Pipeline] || f.unloaded[resource.Route] || len(unnamed) > 0
}
