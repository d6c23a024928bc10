package lint

import (
	"fmt"
	"slices"
)

// costlyLibrary is a package whose types lead to much generic code.
type costlyLibrary struct {
	path  string
	only  []string // its costly types, if they are few
	cheap []string // its types that lead to none
	// shownBy lists the packages that may show its types, because only packages that hide them build on these.
	shownBy []string
}

func (l costlyLibrary) has(s symbol) bool {
	if s.pkg != l.path || slices.Contains(l.cheap, s.name) {
		return false
	}
	return l.only == nil || slices.Contains(l.only, s.name)
}

var costlyLibraries = []costlyLibrary{
	{path: "github.com/cockroachdb/pebble/v2", shownBy: pebbleParts},
	{path: "github.com/cockroachdb/pebble/v2/sstable", shownBy: pebbleParts},
	{path: "github.com/twmb/franz-go/pkg/kgo", cheap: []string{"Record", "RecordHeader", "RecordAttrs", "Decompressor"}},
	{path: "github.com/twmb/franz-go/pkg/kadm", cheap: []string{"Metadata"}},
	{path: "github.com/asynkron/protoactor-go/remote"},
	{path: "github.com/hashicorp/memberlist", cheap: []string{"Packet"}},
	{path: "google.golang.org/grpc"},
	{path: "github.com/asynkron/protoactor-go/actor", shownBy: []string{"actors/deviceactor", "cluster/..."}},
	{path: "github.com/minio/minio-go/v7", only: []string{"Client", "Core"}},
	{path: "github.com/parquet-go/parquet-go", shownBy: []string{"features/history/rowfile"}},
	{path: "github.com/twmb/avro"},
	{path: "sync", only: []string{"Map"}, shownBy: []string{"edge/docker", "ingest/mqtt"}},
}

var pebbleParts = []string{"persistence/pace", "persistence/logserver/storage"}

// maxThinStatements is how many statements the methods of one of our generic types may have in all, if
// importers can reach the type.
const maxThinStatements = 25

// ownShownBy is [costlyLibrary.shownBy] for our own generic types. Importers keep the values of these
// packages only in interfaces.
var ownShownBy = []string{"cluster", "sql/analytic", "sql/join", "sql/pattern", "windows/keyed"}

// hotHolders hold one of our generic types directly, because an interface would cost time for each message.
var hotHolders = []string{"devices.activitySlot", "router.Router", "router.demand", "router.index", "state.State"}

// Generics checks that no exported name leads to a type of a costly library, or to one of our own generic
// types that has much code.
//
// When a package uses a type, Go compiles the methods of every generic type that is reachable from
// that type into the package again. Unexported fields count, and so do the signatures of unexported
// methods. One field of type *pebble.DB therefore adds about two seconds to every package above it,
// and to each of their tests. The linker drops the copies, so only the build time shows the cost.
//
// The check follows fields and signatures breadth first, and so reports the shortest way. Function
// bodies do not count, even if they are inlined.
func Generics(t *Tree) []string {
	g := newTypeGraph(t)

	ways := g.waysTo(g.usesLargeGeneric, ownShownBy)
	for _, l := range costlyLibraries {
		ways = append(ways, g.waysTo(func(_, to symbol) bool { return l.has(to) }, l.shownBy)...)
	}

	var out []string
	for _, w := range ways {
		out = append(out, fmt.Sprintf("%s: %s: every importer would compile the generic code again; "+
			"give one field on this way an interface type, or turn one method into a function", t.at(w.last.at), w.text))
	}
	return out
}

// usesLargeGeneric reports whether a declaration uses one of our generic types that it should hide.
func (g *typeGraph) usesLargeGeneric(from, to symbol) bool {
	switch {
	case g.generic[from] && from.pkg == to.pkg: // a constructor or a part of the type instantiates nothing
		return false
	case slices.Contains(hotHolders, from.String()):
		return false
	}
	return g.genericStatements(to, map[symbol]bool{}) > maxThinStatements
}

// genericStatements counts the statements in the methods of a generic type and of its generic parts.
func (g *typeGraph) genericStatements(s symbol, counted map[symbol]bool) int {
	if !g.generic[s] || counted[s] {
		return 0
	}
	counted[s] = true

	count := g.statements[s]
	for _, use := range g.uses[s] {
		count += g.genericStatements(use.to, counted)
	}
	return count
}
