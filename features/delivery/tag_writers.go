package delivery

import (
	"context"
	"maps"
	"slices"
	"strings"

	"github.com/gemello/gemello/device/group/protect"
	"github.com/gemello/gemello/sinks/definition"
	"github.com/gemello/gemello/sinks/rows"
	"github.com/gemello/gemello/sql"
)

// tagWriters implements hub.Hooks.TagWriters.
func (m *Manager) tagWriters(context.Context) (writers []protect.Writer) {
	stored, _ := m.o.Node.StoredSinks() // a sink that cannot be decoded does not run
	for _, name := range slices.Sorted(maps.Keys(stored)) {
		if d := &stored[name].Definition; d.Action == definition.ActionTwin {
			writers = append(writers, m.tagWriter(d))
		}
	}
	return writers
}

// tagWarning returns a warning if a sink can write a tag that a device group depends on, or else "".
func (m *Manager) tagWarning(d *definition.Sink) string {
	if d.Action != definition.ActionTwin {
		return ""
	}
	tags := m.o.GroupTags()
	if len(tags) == 0 {
		return ""
	}
	return strings.Join(tags.Warnings(m.tagWriter(d)), "; ")
}

// tagWriter describes a sink with the action twin. Only queries that name all their columns limit what
// the sink can write.
func (m *Manager) tagWriter(d *definition.Sink) protect.Writer {
	w := protect.Writer{What: "the action sink " + d.Name, Advice: "base the group on a tag that the sink's query does not select"}
	queries := m.o.Node.Catalog.QueriesInto(d.Topic)
	if len(queries) == 0 || slices.Contains(m.o.Node.Plan().Routing.Topics(), d.Topic) ||
		slices.ContainsFunc(queries, func(q *sql.Query) bool { return !q.HasFixedColumns() }) {
		w.Tags, w.Advice = protect.Tags{{}}, "fill the topic "+d.Topic+" only by a query that names each of its columns"
		return w
	}
	for _, column := range rows.OfQueries(queries...) {
		if path := strings.Split(column.Name, "."); strings.EqualFold(path[0], "tags") {
			w.Tags = append(w.Tags, path[1:])
		}
	}
	return w
}
