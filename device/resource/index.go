package resource

import (
	"iter"
	"slices"
	"strings"
)

// Index finds the providers of a read without looking at the whole graph. A caller that asks about every
// resource would otherwise need quadratic time. The graph must not change while the index is in use.
type Index struct {
	graph Graph
	// provided has what the resources provide, apart from themselves. A link is stored under each key that describes it.
	provided map[indexKey][]offer
	offered  map[Link][]Link // the results of offers
	// compared counts the comparisons of a read with a provided link.
	compared int
}

// indexKey selects some of the provided links to one resource or topic.
type indexKey struct {
	Ref
	field   string // in lower case; empty for the whole resource
	devices string // empty: the links for any devices
}

// everyField stands for all fields in a key. No field has this name in lower case.
const everyField = "ALL"

type offer struct {
	by Ref
	Link
}

// Index returns an index of the graph.
func (g Graph) Index() *Index {
	x := &Index{graph: g, provided: map[indexKey][]offer{}, offered: map[Link][]Link{}}
	for ref, uses := range g {
		for _, l := range uses.Provides {
			x.add(strings.ToLower(l.Field), offer{ref, l})
			if l.Field != "" {
				x.add(everyField, offer{ref, l})
			}
		}
	}
	return x
}

func (x *Index) add(field string, o offer) {
	for _, devices := range slices.Compact([]string{"", o.Devices}) {
		at := indexKey{o.Ref, field, devices}
		x.provided[at] = append(x.provided[at], o)
	}
}

// serving yields the provided links that serve a read. If devices is not empty, they must have that very condition.
func (x *Index) serving(read Link, devices string) iter.Seq[offer] {
	fields := []string{strings.ToLower(read.Field), AnyField}
	switch read.Field {
	case "":
		fields = []string{""}
	case AnyField:
		fields = []string{everyField}
	}

	return func(yield func(offer) bool) {
		for _, field := range fields {
			for _, o := range x.provided[indexKey{read.Ref, field, devices}] {
				x.compared++
				if o.serves(read) && !yield(o) {
					return
				}
			}
		}
	}
}

// Providers is like [Graph.Providers], but sorts the result.
func (x *Index) Providers(read Link) (providers []Ref) {
	if _, exists := x.graph[read.Ref]; exists && read.Field == "" {
		providers = append(providers, read.Ref)
	}
	for o := range x.serving(read, "") {
		providers = append(providers, o.by)
	}

	slices.SortFunc(providers, Ref.Compare)
	return slices.Compact(providers)
}

// Missing returns the [Index.Source] of each read of a resource that nothing provides.
func (x *Index) Missing(reader Ref) (missing []Link) {
	for _, read := range x.graph[reader].Reads {
		read = x.Source(read)
		if len(x.offers(read)) == 0 && x.knows(read) {
			missing = append(missing, read)
		}
	}
	return missing
}

// Source follows a read through the topics that only copy its field.
func (x *Index) Source(read Link) Link {
	for range len(x.graph) { // pipelines may form a circle
		offered := x.offers(read)
		if len(offered) != 1 || offered[0].Copies == "" {
			break
		}
		read.Name = offered[0].Copies
	}
	return read
}

// offers returns up to two of the provided links that serve a read, because callers only distinguish none, one and
// several. A reader that has the very condition of a type gets nothing from other types.
func (x *Index) offers(read Link) []Link {
	if _, exists := x.graph[read.Ref]; exists && read.Field == "" {
		return []Link{{Ref: read.Ref}}
	}

	read = Link{Ref: read.Ref, Field: read.Field, Devices: read.Devices}
	offered, found := x.offered[read]
	if found {
		return offered
	}

	exact := ""
	if len(x.provided[indexKey{read.Ref, everyField, read.Devices}])+len(x.provided[indexKey{read.Ref, "", read.Devices}]) > 0 {
		exact = read.Devices
	}
	for o := range x.serving(read, exact) {
		offered = append(offered, o.Link)
		if len(offered) == 2 {
			break
		}
	}

	x.offered[read] = offered
	return offered
}

// knows reports whether a read can be checked. That of a field cannot if the graph has no fields of the same
// devices or topic.
func (x *Index) knows(read Link) bool {
	return read.Field == "" || len(x.offers(Link{Ref: read.Ref, Field: AnyField, Devices: read.Devices})) > 0
}
