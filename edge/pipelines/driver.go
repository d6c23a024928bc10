package pipelines

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"maps"
	"slices"
	"sync"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/gemello/gemello/actors/registry"
	"github.com/gemello/gemello/actors/streams"
	"github.com/gemello/gemello/actors/streams/catalog"
	"github.com/gemello/gemello/actors/streams/change"
	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/device/manifest"
	"github.com/gemello/gemello/edge/agent/driver"
	"github.com/gemello/gemello/edge/inputs"
	"github.com/gemello/gemello/persistence/eventlog"
	"github.com/gemello/gemello/sql/pipeline"
	"github.com/gemello/gemello/sql/syntax"
)

// Options configure a Driver.
type Options struct {
	Runner *streams.Runner
	Editor *change.Editor
	Log    *eventlog.Log
	// Record returns the record of the device log for a message.
	Record   func(registry.Telemetry) eventlog.Record
	Hub      string // the node's name, with which its topics begin
	DeviceID string // the gateway's device
	Dir      string // for the cached files
	// File downloads a file from the hub.
	File func(ctx context.Context, sha256 string) (io.ReadCloser, error)
	// InputsChanged is called when the topics of inputs may have been created, or have lost their reader.
	InputsChanged func()
	// OutputBytes limits the rows that wait in one output of a module that is stopped.
	OutputBytes int64
	// TotalMemory is the memory that the gateway may use, in bytes.
	TotalMemory int64
	// CheckEvery is how often the state of a running pipeline is checked; 0 means 3 seconds.
	CheckEvery time.Duration
	Logger     *slog.Logger          // nil discards
	Registerer prometheus.Registerer // nil: metrics are not exposed
}

// Driver runs pipeline modules. It implements driver.Driver and inputs.Pipelines.
//
// A module's pipeline is in the node's settings from its first start until the module is removed.
// Stopping a module only stops its publisher. Deleting the pipeline instead would lose its open windows
// whenever the module or the gateway restarts.
type Driver struct {
	o       Options
	files   *cache
	metrics metrics

	mu        sync.Mutex           // guards instances
	instances map[string]*instance // the newest of each module
}

var (
	_ driver.Driver    = (*Driver)(nil)
	_ inputs.Pipelines = (*Driver)(nil)
)

// audit names the agent in the audit trail of the settings.
var audit = device.Audit{Actor: "module:" + manifest.AgentID}

// New returns a driver.
func New(o Options) *Driver {
	o.Logger, o.CheckEvery = cmp.Or(o.Logger, slog.New(slog.DiscardHandler)), cmp.Or(o.CheckEvery, 3*time.Second)
	return &Driver{o: o, files: &cache{dir: o.Dir, fetch: o.File}, metrics: newMetrics(o.Registerer), instances: map[string]*instance{}}
}

// Check implements driver.Driver.
func (d *Driver) Check(m manifest.Module) error {
	_, err := parseSettings(m.Settings)
	return err
}

// Prepare implements driver.Driver. It downloads the module's files, compiles the query and loads the
// functions.
func (d *Driver) Prepare(ctx context.Context, m manifest.Module, _ manifest.Registries) error {
	s, err := d.holdFiles(m)
	if err != nil {
		return err
	}
	def, err := d.define(ctx, m.Name, s)
	if err != nil {
		return err
	}
	checked, err := d.o.Editor.Check(ctx, def)
	if _, inQuery := errors.AsType[*syntax.Error](checked.Err); inQuery || errors.Is(checked.Err, pipeline.ErrDefinition) {
		return unreadable(&def, checked.Err)
	}
	return cmp.Or(err, checked.Err)
}

// holdFiles keeps the files of a module that is about to be deployed, and returns its settings.
func (d *Driver) holdFiles(m manifest.Module) (*settings, error) {
	s, err := parseSettings(m.Settings)
	if err == nil {
		d.files.hold(holder{module: m.Name, hashes: s.hashes()})
		d.pruneFiles()
	}
	return s, err
}

// Start implements driver.Driver.
func (d *Driver) Start(ctx context.Context, spec driver.Spec) (driver.Instance, error) {
	module := spec.Module.Name
	s, err := parseSettings(spec.Module.Settings)
	if err != nil {
		return nil, err
	}
	d.files.hold(holder{module: module, good: true, hashes: s.hashes()})
	d.pruneFiles()
	def, err := d.define(ctx, module, s)
	if err != nil {
		return nil, err
	}
	if err := d.apply(ctx, &def); err != nil {
		return nil, fmt.Errorf("cannot start the pipeline: %w", err)
	}
	// The previous query may still write the rows of its last windows to an output that is gone.
	outputs, err := d.outputTopics(ctx, func(m string) bool { return m == module })
	if err != nil {
		return nil, err
	}
	d.mu.Lock()
	defer d.mu.Unlock()
	i := d.launch(spec, outputs, d.instances[module])
	i.warning = inheritedState(&def)
	d.instances[module] = i
	return i, nil
}

// apply creates the topics of a pipeline, stores the pipeline, and resumes it if it is suspended.
func (d *Driver) apply(ctx context.Context, def *pipeline.Definition) error {
	topics := []eventlog.TopicSpec{positionsTopic(d.o.Hub)}
	for _, name := range def.Inputs.Map() {
		topics = append(topics, eventlog.EdgeStoreTopic(name))
	}
	for _, name := range def.Outputs.Map() {
		topics = append(topics, eventlog.TopicSpec{Name: name, Partitions: 1, Retention: -1, RetentionBytes: d.o.OutputBytes})
	}
	if err := d.o.Log.EnsureTopics(ctx, topics...); err != nil {
		return err
	}
	d.o.InputsChanged()
	if err := d.o.Editor.ApplyPipelines(ctx, audit, *def); err != nil {
		return err
	}
	status, err := d.o.Runner.Pipelines(ctx, def.Name)
	if len(status) == 1 && status[0].State == "suspended" && !status[0].AwaitsMeaning {
		_, err = d.o.Editor.ResumePipeline(ctx, def.Name, audit)
	}
	return err
}

// outputTopics returns the output topics of the modules that match.
func (d *Driver) outputTopics(ctx context.Context, matches func(module string) bool) ([]string, error) {
	topics, err := d.o.Log.TopicNames(ctx)
	return slices.DeleteFunc(topics, func(topic string) bool {
		module, _, ok := outputOf(d.o.Hub, topic)
		return !ok || !matches(module)
	}), err
}

// Remove implements driver.Driver.
func (d *Driver) Remove(ctx context.Context, module string) error {
	if err := d.deletePipeline(ctx, pipelineName(module)); err != nil {
		return err
	}
	d.mu.Lock()
	delete(d.instances, module)
	d.mu.Unlock()
	d.metrics.forget(module)
	d.files.release(module)
	d.pruneFiles()
	return d.deleteOutputs(ctx, func(m string) bool { return m == module })
}

func (d *Driver) deletePipeline(ctx context.Context, name string) error {
	defer d.o.InputsChanged()
	if err := d.o.Editor.DeletePipeline(ctx, name, audit); !errors.Is(err, catalog.ErrNoPipeline) {
		return err
	}
	return nil
}

func (d *Driver) deleteOutputs(ctx context.Context, matches func(module string) bool) error {
	topics, err := d.outputTopics(ctx, matches)
	if err != nil || len(topics) == 0 {
		return err
	}
	return d.o.Log.DeleteTopics(ctx, topics...)
}

// Recover implements driver.Driver. It adopts nothing: the pipelines run already, and Start adds their
// publishers.
func (d *Driver) Recover(ctx context.Context, specs []driver.Spec) (map[string]driver.Instance, error) {
	modules := map[string]string{} // by pipeline
	for _, spec := range specs {
		modules[pipelineName(spec.Module.Name)] = spec.Module.Name
		if s, err := parseSettings(spec.Module.Settings); err == nil { // Start reports the error
			d.files.hold(holder{module: spec.Module.Name, good: true, hashes: s.hashes()})
		}
	}
	d.pruneFiles()
	stored, _, err := d.o.Runner.Settings.Pipelines()
	for _, def := range stored {
		if def.Messages && modules[def.Name] == "" {
			err = errors.Join(err, d.deletePipeline(ctx, def.Name))
		}
	}
	for _, name := range d.o.Runner.Settings.StoppedPipelines() {
		if modules[name] == "" {
			err = errors.Join(err, d.deletePipeline(ctx, name))
		}
	}
	kept := slices.Collect(maps.Values(modules))
	return nil, errors.Join(err, d.deleteOutputs(ctx, func(m string) bool { return !slices.Contains(kept, m) }))
}

func (d *Driver) pruneFiles() {
	if err := d.files.prune(); err != nil {
		d.o.Logger.Warn("cannot remove unused files of pipeline modules; the files keep using the gateway's disk space", "dir", d.o.Dir, "err", err)
	}
}

// Progress implements inputs.Pipelines.
func (d *Driver) Progress(topic string) (inputs.Progress, bool) {
	use, read := d.o.Runner.InputUse(topic)
	return inputs.Progress(use), read
}

// Save implements inputs.Pipelines.
func (d *Driver) Save(topic string, position int64) { d.o.Runner.SaveInput(topic, position) }

// Overrun implements inputs.Pipelines. The module fails, and its restart policy applies.
func (d *Driver) Overrun(ctx context.Context, module string) error {
	err := d.o.Editor.StopPipeline(ctx, pipelineName(module), audit)
	d.o.InputsChanged()
	if err != nil && !errors.Is(err, catalog.ErrNoPipeline) {
		return err
	}
	d.o.Logger.Warn("a pipeline module cannot keep up with its input; dropping its open windows and its unread messages", "module", module)
	d.mu.Lock()
	defer d.mu.Unlock()
	if i := d.instances[module]; i != nil {
		i.end(errors.New("the query cannot keep up with its input, and has lost its open windows and unread messages; simplify the query, route fewer messages to it, or raise edge.store_bytes"))
	}
	return nil
}
