package pipelines

import (
	"context"
	"maps"
	"slices"
	"strings"

	core "github.com/gemello/gemello/actors/partition/pipelines"
	"github.com/gemello/gemello/actors/streams"
	"github.com/gemello/gemello/device/manifest"
	"github.com/gemello/gemello/edge/forward"
	"github.com/gemello/gemello/internal/textfile"
	"github.com/gemello/gemello/sql"
	"github.com/gemello/gemello/sql/pipeline"
)

// pipelineName returns the name of a module's pipeline. Module names may be longer than pipeline names.
func pipelineName(module string) string {
	if name := "module." + module; pipeline.CheckName(name) == nil {
		return name
	}
	return "module." + module[:40] + "." + hashOf([]byte(module))[:16]
}

func outputTopic(hub, module, output string) string {
	return streams.ModuleOutputPrefix(hub) + module + "." + output
}

// outputOf is the reverse of outputTopic. The name of a module has no dot.
func outputOf(hub, topic string) (module, output string, ok bool) {
	if rest, ok := strings.CutPrefix(topic, streams.ModuleOutputPrefix(hub)); ok {
		return strings.Cut(rest, ".")
	}
	return "", "", false
}

// define returns the pipeline of a module, with the content of its files.
func (d *Driver) define(ctx context.Context, module string, s *settings) (pipeline.Definition, error) {
	def := s.definition
	def.Name = pipelineName(module)
	var err error
	if s.query != nil {
		if def.Query, err = d.readText(ctx, *s.query, textfile.SQLComments); err != nil {
			return def, err
		}
	}
	if def.Proto, err = d.readSource(ctx, s.proto, def.Proto); err != nil {
		return def, err
	}
	if def.Decoder, err = d.readSource(ctx, s.decoder, def.Decoder); err != nil {
		return def, err
	}
	code := map[string]string{}
	for _, name := range slices.Sorted(maps.Keys(s.functions)) {
		if code[name], err = d.readText(ctx, s.functions[name], textfile.JavaScriptComments); err != nil {
			return def, err
		}
	}
	var references []pipeline.Reference
	for _, name := range slices.Sorted(maps.Keys(s.references)) {
		data, err := d.readReference(ctx, s.references[name])
		if err != nil {
			return def, err
		}
		data.Name = name
		references = append(references, data)
	}
	def.Functions, def.References = pipeline.FunctionsOf(code), pipeline.ReferencesOf(references...)
	return def, d.bind(ctx, module, &def)
}

// readSource returns the text of a .proto file or decoder, or inline if the setting names no file.
func (d *Driver) readSource(ctx context.Context, f *file, inline pipeline.Source) (pipeline.Source, error) {
	if f == nil {
		return inline, nil
	}
	text, err := d.readText(ctx, *f, textfile.JavaScriptComments)
	return pipeline.Source(text), err
}

func (d *Driver) readText(ctx context.Context, f file, comments textfile.Comments) (string, error) {
	content, err := d.files.read(ctx, f)
	if err != nil {
		return "", err
	}
	text, err := textfile.Decode(content, comments)
	if err != nil {
		return "", manifest.Unreadable("the file %.128q: %v", f.Name, err)
	}
	return string(text), nil
}

// bind maps the names in a query to the topics of a module's inputs and outputs.
func (d *Driver) bind(ctx context.Context, module string, def *pipeline.Definition) error {
	topics, err := d.o.Log.TopicNames(ctx)
	if err != nil {
		return err
	}
	inputs, outputs := map[string]string{}, map[string]string{}
	for _, use := range sql.TopicUses(def.Query, sql.Options{}) {
		_, reference := def.References.Find(use.Name)
		switch {
		case use.Output && pipeline.CheckName(use.Name) != nil:
			return manifest.Unreadable("line %d, column %d: the name of the output %.80q must have 1 to 64 letters, digits, '-', '_' and '.'", use.Line, use.Column, use.Name)
		case use.Output && !hasName(outputs, use.Name):
			outputs[use.Name] = outputTopic(d.o.Hub, module, use.Name)
		case !use.Output && !reference && !hasName(inputs, use.Name):
			inputs[use.Name] = d.inputTopic(topics, module, use.Name)
		}
	}
	def.Inputs, def.Outputs = pipeline.NamesOf(inputs), pipeline.NamesOf(outputs)
	queries, err := core.Compile(def, true)
	if err != nil {
		return unreadable(def, err)
	}
	// The names after FROM include the steps of the query, which are not inputs.
	leaves := sql.Leaves(queries)
	maps.DeleteFunc(inputs, func(_, topic string) bool {
		return !slices.ContainsFunc(leaves, func(q *sql.Query) bool { return q.Source == topic })
	})
	def.Inputs = pipeline.NamesOf(inputs)
	return nil
}

// inheritedState returns a warning if an actor's state would end with its device on the hub, or "".
func inheritedState(def *pipeline.Definition) string {
	queries, _ := core.Compile(def, true) // bind has reported the error
	for _, q := range sql.Actors(queries) {
		if a := q.Operator.(*sql.Actor); a.Device >= 0 && !strings.Contains(strings.ToLower(strings.Join(a.Keys, ",")), "generation") {
			return "on a gateway, the " + a.Name() + " gives the state of a deleted device to a new device with the same ID; " +
				"to prevent that, add IoTHub.ConnectionDeviceGenerationId to PARTITION BY, which starts all keys without state"
		}
	}
	return ""
}

// hasName reports whether a map has a name in any case, which is how SQL compares names.
func hasName(names map[string]string, name string) bool {
	return slices.ContainsFunc(slices.Collect(maps.Keys(names)), func(n string) bool { return strings.EqualFold(n, name) })
}

// inputTopic returns the topic of an input. A route may spell the input in another case than the query.
func (d *Driver) inputTopic(topics []string, module, input string) string {
	exact := forward.InputTopic(d.o.Hub, module, input)
	if slices.Contains(topics, exact) {
		return exact
	}
	for _, topic := range topics {
		if m, name, ok := forward.ParseInputTopic(d.o.Hub, topic); ok && m == module && strings.EqualFold(name, input) {
			return topic
		}
	}
	return exact
}

// unreadable returns an error about a definition for the deployment's status, which names the module
// instead of its pipeline.
func unreadable(def *pipeline.Definition, err error) error {
	text := strings.ReplaceAll(err.Error(), `pipeline "`+def.Name+`": `, "")
	return manifest.Unreadable("%s", strings.ReplaceAll(text, "\n", "; "))
}
