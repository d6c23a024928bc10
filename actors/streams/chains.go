package streams

import (
	"fmt"
	"slices"
	"sync/atomic"

	"github.com/gemello/gemello/actors/partition/pipelines"
	"github.com/gemello/gemello/actors/settings"
	"github.com/gemello/gemello/actors/streams/catalog"
	"github.com/gemello/gemello/internal/pause"
	"github.com/gemello/gemello/sql"
	"github.com/gemello/gemello/sql/pipeline"
	"github.com/gemello/gemello/windows"
)

// chains says which pipelines read the rows of which other pipelines, as of one version of the settings.
// Only its atomic members change after it has been published. See [pipelines.Guidance] for what cores
// do in a chain, and chain_progress.go for how a node learns the progress of a writer.
type chains struct {
	version uint64
	runs    map[pipelines.Run]bool
	outputs map[string][]*output // by pipeline; the current run comes last
	writers map[string][]*output // by the topic that their rows reach
	routed  map[string]bool      // the topics that also get other messages from routes
	readers []*output            // that follow a writer
	chained map[chainedInput]bool
	feeds   map[string]*chainFeed // by the topics that are followed
	former  map[string]string     // the last writer that was followed, by topic
	vacant  map[string]bool       // the topics without a writer whose readers could follow one

	replaced chan struct{} // closed when newer chains have been published
	awaited  atomic.Pointer[map[outputName][]windows.Tick]
}

// output is one query of one run of a pipeline.
type output struct {
	def    pipelines.Definition
	run    settings.Run
	topics catalog.Compiled
	index  int // among the queries of def
	query  *sql.Query
	feeds  []*chainFeed // that the query follows
	ids    [2]string    // cached by FollowChains, for the plain plan and the merging plan
}

type outputName struct{ pipeline, into string }

type chainedInput struct {
	run                  pipelines.Run
	source, column, into string
}

// findChains publishes the chains among the runs. It must come before any core learns of those runs.
func (rn *Runner) findChains(runs settings.Runs) {
	before := rn.chains.Load()
	defer close(before.replaced)
	c := &chains{
		version: runs.Version, runs: map[pipelines.Run]bool{}, writers: map[string][]*output{}, routed: map[string]bool{},
		chained: map[chainedInput]bool{}, feeds: map[string]*chainFeed{}, former: map[string]string{},
		outputs: map[string][]*output{}, vacant: map[string]bool{}, replaced: make(chan struct{}),
	}
	all := rn.outputsOf(runs)
	for _, o := range all {
		c.runs[pipelines.RunOf(&o.def)] = true
		c.outputs[o.def.Name] = append(c.outputs[o.def.Name], o)
		c.writers[o.query.Into] = append(c.writers[o.query.Into], o)
	}
	rn.addRoutes(c, all)
	links := c.newLinker()
	for _, o := range all {
		for _, leaf := range o.query.Leaves() {
			topic := leaf.Source
			if writer := before.former[topic]; writer != "" {
				c.former[topic] = writer
			}

			couldFollow := leaf.TimeColumn != "" && !leaf.FromDevices
			unwritten := c.writers[topic] == nil && !c.routed[topic]
			if couldFollow && unwritten {
				c.vacant[topic] = true
			}
			if !links.follows(o, leaf) {
				continue
			}
			if c.feeds[topic] == nil {
				c.feeds[topic] = before.feeds[topic].keepFor(topic, c.writers[topic])
			}
			o.feeds = append(o.feeds, c.feeds[topic])
			c.chained[chainedInput{pipelines.RunOf(&o.def), topic, leaf.TimeColumn, o.query.Into}] = true
		}
		if o.feeds != nil {
			c.readers = append(c.readers, o)
		}
	}
	for topic := range c.feeds {
		c.former[topic] = c.writers[topic][0].def.Name
		c.awaited.Store(before.awaited.Load())
	}
	if rn.chains.Store(c); len(c.feeds) > 0 {
		pause.Wake(rn.chainsFound)
	}
}

// outputsOf returns the queries of all runs that can write rows.
func (rn *Runner) outputsOf(runs settings.Runs) (all []*output) {
	for _, d := range runs.Definitions {
		t, err := rn.catalog.Compile(&d)
		if err != nil || t.Refused != nil {
			continue
		}
		var run settings.Run
		if course := runs.Courses[d.Name]; course != nil {
			run = course.Current
			if i := slices.IndexFunc(course.Previous, func(r settings.Run) bool { return r.Number == d.Run }); i >= 0 {
				run = course.Previous[i]
			}
		}
		for i, q := range t.Plan {
			all = append(all, &output{def: d, run: run, topics: t, index: i, query: q})
		}
	}
	return all
}

// linker decides which leaves can follow a writer. It is not safe for concurrent use.
type linker struct {
	*chains
	known map[linkedLeaf]bool
}

type linkedLeaf struct {
	of   *output
	leaf *sql.Query
}

func (c *chains) newLinker() linker { return linker{c, map[linkedLeaf]bool{}} }

// writersOf returns the queries that write the source of a leaf.
func (c *chains) writersOf(leaf *sql.Query) []*output {
	if leaf.FromDevices {
		return nil
	}
	return c.writers[leaf.Source]
}

// follows reports whether a leaf of an output follows the writer of its source.
func (l linker) follows(o *output, leaf *sql.Query) bool {
	if len(l.writersOf(leaf)) == 0 {
		return false
	}
	follows, known := l.known[linkedLeaf{o, leaf}]
	if !known {
		follows = l.obstacle(o, leaf) == ""
		l.known[linkedLeaf{o, leaf}] = follows
	}
	return follows
}

// obstacle returns why a leaf cannot follow the pipelines that write its source, with the remedy, or "".
func (l linker) obstacle(o *output, leaf *sql.Query) string {
	const remedy = "; select System.Timestamp() AS windowEnd in the writer, and read it with TIMESTAMP BY windowEnd"
	writers := l.writersOf(leaf)
	other := slices.IndexFunc(writers, func(w *output) bool { return w.def.Name != writers[0].def.Name })
	switch {
	case leaf.Timestamp == nil:
		return "the query has no TIMESTAMP BY" + remedy
	case leaf.TimeColumn == "" || o.def.Format != pipeline.JSON:
		return "TIMESTAMP BY does not name a column of the writer's rows" + remedy
	case l.dependsOn(leaf, o.query.Into, map[string]bool{}):
		return "the pipelines read each other in a circle; write to another topic"
	case other >= 0:
		return fmt.Sprintf("the topic also has other writers, such as the pipeline %q; give each writer its own topic, and read them with UNION", writers[other].def.Name)
	case l.routed[leaf.Source]:
		return "the topic also has other writers, because a route sends other messages there; give the route another destination"
	}
	for _, w := range writers {
		if !w.query.GivesRowTimes(leaf, func(leaf *sql.Query) bool { return l.follows(w, leaf) }) {
			return "the column " + leaf.TimeColumn + " is not the writer's System.Timestamp()" + remedy
		}
	}
	return ""
}

// dependsOn reports whether the event times of a leaf come, through any pipelines, from the rows of a topic.
func (c *chains) dependsOn(leaf *sql.Query, topic string, seen map[string]bool) bool {
	if leaf.TimeColumn == "" || seen[leaf.Source] {
		return false
	}
	seen[leaf.Source] = true
	return slices.ContainsFunc(c.writersOf(leaf), func(w *output) bool {
		return w.query.Into == topic || slices.ContainsFunc(w.query.Leaves(), func(leaf *sql.Query) bool { return c.dependsOn(leaf, topic, seen) })
	})
}

// link is a leaf that reads the rows of a pipeline.
type link struct {
	leaf     *sql.Query
	writer   *output    // the newest run
	reader   *sql.Query // that has the leaf
	obstacle string     // "": the leaf follows the writer
}

// linksOf returns the links of a definition, which need not be stored. It leaves out the queries whose
// rows do not depend on time.
func (c *chains) linksOf(d *pipelines.Definition, queries []*sql.Query) (list []link) {
	l := c.newLinker()
	for _, q := range queries {
		for _, leaf := range q.Leaves() {
			writers := c.writersOf(leaf)
			if len(writers) == 0 || leaf.Timestamp == nil && !q.KeepsState() {
				continue
			}
			found := link{leaf: leaf, reader: q, obstacle: l.obstacle(&output{def: *d, query: q}, leaf)}
			for _, w := range writers {
				if w.def.Name == writers[0].def.Name {
					found.writer = w
				}
			}
			list = append(list, found)
		}
	}
	return list
}

// followedBy returns the links of a definition that have no obstacle.
func (c *chains) followedBy(d *pipelines.Definition, queries []*sql.Query) []link {
	return slices.DeleteFunc(c.linksOf(d, queries), func(l link) bool { return l.obstacle != "" })
}
