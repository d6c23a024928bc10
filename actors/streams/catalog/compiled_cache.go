package catalog

import (
	"sync"

	"github.com/gemello/gemello/actors/partition/pipelines"
)

// compiledCache keeps compiled definitions. A change of one pipeline needs the topics of all
// pipelines, which are known only after their queries are compiled.
type compiledCache struct {
	mu           sync.Mutex // guards byDefinition
	byDefinition map[pipelines.Definition]Compiled
}

func (c *compiledCache) get(d *pipelines.Definition) (Compiled, bool) {
	c.mu.Lock()
	defer c.mu.Unlock()

	t, ok := c.byDefinition[*d]
	return t, ok
}

func (c *compiledCache) put(d *pipelines.Definition, t *Compiled) {
	c.mu.Lock()
	defer c.mu.Unlock()

	if c.byDefinition == nil {
		c.byDefinition = map[pipelines.Definition]Compiled{}
	}
	c.byDefinition[*d] = *t
}

// compiledAs returns the key of a definition in the cache, which must not hold on to rows. The runs of
// a pipeline share their queries.
func compiledAs(d pipelines.Definition) pipelines.Definition {
	d.Run = 0
	return WithoutRows(d)
}

// Forget removes a definition from the cache of plans.
func (cat *Catalog) Forget(d pipelines.Definition) {
	c := &cat.compiled
	c.mu.Lock()
	defer c.mu.Unlock()

	delete(c.byDefinition, WithoutRows(d))
}

// Retain removes all but the given definitions from the cache of plans.
func (cat *Catalog) Retain(defs []pipelines.Definition) {
	c := &cat.compiled
	c.mu.Lock()
	defer c.mu.Unlock()

	if len(c.byDefinition) <= 2*len(defs) {
		return // a few old definitions do no harm
	}

	kept := make(map[pipelines.Definition]Compiled, len(defs))
	for _, d := range defs {
		d = compiledAs(d)
		if t, ok := c.byDefinition[d]; ok {
			kept[d] = t
		}
	}
	c.byDefinition = kept
}
