package pipelinefile

import (
	"bytes"
	"encoding/json"
	"reflect"
	"strings"

	"github.com/gemello/gemello/device/resource"
	"github.com/gemello/gemello/internal/duration"
	"github.com/gemello/gemello/internal/textfile"
	"github.com/gemello/gemello/sql/pipeline"
	"github.com/gemello/gemello/windows"
)

// NeedsRestart begins the loss by which the dry run of a folder says that only a restart can make an edit.
const NeedsRestart = "the pipeline must restart: "

// Recomputes is the cost of an edit whose new query reads the records of the open windows again.
const Recomputes = "the open windows are recomputed from the log, and the new query takes over without a gap"

// Finishes takes the place of Recomputes if those records are gone.
const Finishes = "retention has deleted records of the open windows, so the previous query finishes those windows before the new query takes over"

// The name of a function has no dot, so its file is none of these.
var sourceFiles = map[string]string{"proto": "/payload.proto", "schema": "/payload.avsc", "decoder": "/payload.decoder.js"}

type description struct {
	resource.Resource
	digest func(pipeline.Reference) string
}

// Describe returns the resource of a definition, without its uses. digest identifies the rows of a reference.
func Describe(d pipeline.Definition, digest func(pipeline.Reference) string) *resource.Resource {
	r := &description{resource.Resource{Ref: resource.Pipeline.Named(d.Name)}, digest}
	usual := pipeline.Default()
	implied := pipeline.Payload{Format: d.Format, Columns: d.Columns}.EnsureDefaults()
	usual.Delimiter, usual.Header, usual.Precision = implied.Delimiter, implied.Header, implied.Precision

	d = d.EnsureDefaults()
	d.Query = strings.TrimSpace(d.Query) + "\n"
	d.Registry, _, _ = pipeline.ParseRegistry(d.Registry) // without credentials, or ""
	if d.ShufflePartitions == pipeline.DefaultShufflePartitions {
		d.ShufflePartitions = 0
	}
	if d.HasDelay() {
		d.Delay = duration.Format(d.Late.Duration())
		d.Late, d.OutOfOrder = usual.Late, usual.OutOfOrder
	}
	settings, defaults := reflect.ValueOf(d), reflect.ValueOf(usual)
	for i := range settings.NumField() {
		if key := settings.Type().Field(i).Tag.Get("yaml"); key != "" && !settings.Field(i).Equal(defaults.Field(i)) {
			r.set(key, settings.Field(i).Interface())
		}
	}
	return &r.Resource
}

func (r *description) set(key string, value any) {
	switch v := value.(type) {
	case string:
		if key == "query" {
			value = r.code(".sql", v)
		}
		if value != v {
			key = "query_file"
		}
	case windows.Tick:
		value = duration.Format(v.Duration())
	case pipeline.Header:
		value = v == "true"
	case pipeline.Names:
		value = v.Map()
	case pipeline.Columns:
		value = v.List()
	case pipeline.Source:
		value = r.code(sourceFiles[key], string(v))
	case pipeline.Functions:
		files := v.Map()
		for _, name := range v.Names() {
			files[name] = r.code("/"+resource.FileName(name)+".js", files[name])
		}
		value = files
	case pipeline.References:
		value = r.references(v)
	}
	r.YAML += resource.Encode(map[string]any{key: value})
}

// code adds a file and returns its name. It returns the text itself if reading the file would give another text.
func (r *description) code(suffix, text string) string {
	if !textfile.ReadsBack(text) {
		return text
	}
	name := resource.FileName(r.Name) + suffix
	r.Files = append(r.Files, resource.File{Name: name, Text: text})
	return name
}

type referenceYAML struct {
	File, Topic, Registry string               `yaml:",omitempty"`
	Types                 pipeline.ColumnTypes `yaml:",omitempty"`
}

// references names files of JSON lines, because the hub has only the rows, and CSV cannot express all their types.
func (r *description) references(references pipeline.References) map[string]referenceYAML {
	all := map[string]referenceYAML{}
	for _, one := range references.List() {
		item := referenceYAML{Topic: one.Topic, Types: one.Types}
		item.Registry, _, _ = pipeline.ParseRegistry(one.Registry)
		if one.Topic == "" {
			file := resource.File{Name: resource.FileName(r.Name) + "/" + resource.FileName(one.Name) + ".jsonl", Sum: r.digest(one)}
			if file.Sum == "" {
				r.Problem = "the hub has no data for its reference " + one.Name
			}
			item.File, r.Files = file.Name, append(r.Files, file)
		}
		all[one.Name] = item
	}
	return all
}

// AsSent returns rows as they reach a hub within a pipeline, whose JSON escapes characters such as "&".
func AsSent(rows pipeline.Rows) pipeline.Rows {
	var b bytes.Buffer
	json.HTMLEscape(&b, []byte(rows))
	return pipeline.Rows(b.String())
}
