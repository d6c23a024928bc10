package trial

import (
	"fmt"
	"slices"

	"github.com/gemello/gemello/actors/partition/pipelines"
	"github.com/gemello/gemello/sql"
	"github.com/gemello/gemello/sql/payload"
)

// Topics of what is put aside. No query can name them.
const (
	deadLetterTopic = "\x00dead-letter"
	lateTopic       = "\x00late"
	shuffleTopic    = "\x00shuffle"
)

// source is a topic that the pipeline reads, with a core for each of its partitions.
type source struct {
	name    string
	queries []*sql.Query // the leaves that read it
	cores   []*pipelines.Core
	calls   *sideCalls
	format  payload.Format
	records []Record
	order   []int   // their indexes as they were given; nil: the same
	next    int     // of them, to be applied
	places  [][]int // indexes by partition and offset
}

// Source is what a query reads by a name.
type Source struct {
	Name    string
	Devices bool // the hub's devices: the key of a record is the id of its sender
}

// Ends returns the names of what a definition reads and of the outputs that it writes.
func Ends(d *pipelines.Definition, partitions int32) (sources []Source, outputs []string, err error) {
	queries, err := pipelines.Compile(d, partitions <= 1)
	for _, q := range queries {
		if !slices.Contains(outputs, q.Into) {
			outputs = append(outputs, q.Into)
		}
	}
	return SourcesOf(queries), outputs, err
}

// SourcesOf returns what queries read, each source once.
func SourcesOf(queries []*sql.Query) (sources []Source) {
	for _, q := range sql.Leaves(queries) {
		if s := (Source{q.Source, q.FromDevices}); !slices.Contains(sources, s) {
			sources = append(sources, s)
		}
	}
	return sources
}

// assemble makes the cores of a definition as a node does: one for each partition of each
// source, and one that merges groups over several partitions, nil where there are none. It
// also returns the queries, by which rows are explained.
func assemble(options *Options, guide pipelines.Guide, actors pipelines.ActorOptions) (sources []*source, merging *pipelines.Core, queries []*sql.Query, err error) {
	d, partitions, engine := &options.Definition, options.Partitions, options.Functions
	if d.Registry != "" && options.Schemas == nil {
		return nil, nil, nil, fmt.Errorf("the schemas of the registry are missing%.0w", ErrOptions)
	}
	if queries, err = pipelines.Compile(d, partitions == 1); err == nil {
		err = pipelines.CheckLimits(d, queries)
	}
	if err == nil {
		err = pipelines.CheckRepair(d, queries, nil)
	}
	if err == nil {
		err = pipelines.CheckFunctions(d, queries, engine)
	}
	if err != nil {
		return nil, nil, nil, err
	}
	references, err := tablesOf(d)
	if err != nil {
		return nil, nil, nil, err
	}
	core := func(o pipelines.Options) (*pipelines.Core, error) {
		o.Partitions, o.Shuffles, o.ShufflePartitions = partitions, slices.Repeat([]string{shuffleTopic}, int(d.Shuffle)+1), 1
		if o.Merges {
			o.Partitions = 1 // of the shuffle topic
		}
		o.DeadLetter, o.Late, o.Functions = deadLetterTopic, lateTopic, engine
		o.Compile = func(*pipelines.Definition, bool) ([]*sql.Query, error) { return queries, nil }
		o.Reference, o.Guide, o.Actors = references.load, guide, actors
		o.Schemas = func(r pipelines.SchemaRequest) (*payload.Schema, error) { return options.Schemas(r.ID) }
		c := pipelines.New(o, 0)
		if _, err := c.Switch([]pipelines.Definition{asRun(*d)}, 1, nil); err != nil {
			return nil, err
		}
		if err := references.use(c); err != nil {
			return nil, err
		}
		return c, c.BeginChains()
	}
	if slices.ContainsFunc(queries, (*sql.Query).Shuffles) {
		if merging, err = core(pipelines.Options{Source: shuffleTopic, Merges: true}); err != nil {
			return nil, nil, nil, err
		}
	}
	for _, q := range sql.Leaves(queries) {
		if i := slices.IndexFunc(sources, func(s *source) bool { return s.name == q.Source }); i >= 0 {
			sources[i].queries = append(sources[i].queries, q)
			continue
		}
		s := &source{name: q.Source, calls: &sideCalls{engine: engine}, queries: []*sql.Query{q}, places: make([][]int, partitions)}
		s.format = payload.NewFormat(d.Payload()).WithSchemas(options.Schemas)
		for p := range partitions {
			c, err := core(pipelines.Options{Source: q.Source, Partition: p, SinglePartition: partitions == 1, FromDevices: q.FromDevices})
			if err != nil {
				return nil, nil, nil, err
			}
			s.cores = append(s.cores, c)
		}
		sources = append(sources, s)
	}
	return sources, merging, queries, nil
}
