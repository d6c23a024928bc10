package topicread

import (
	"slices"

	"github.com/gemello/gemello/actors"
	"github.com/gemello/gemello/persistence/eventlog"
	"github.com/gemello/gemello/sinks/rows"
)

// DeclaredColumns returns the columns of a topic that are known without reading a record: those
// of the queries that write to the topic, and those that the hub itself writes. Records may have
// further members.
func DeclaredColumns(node *actors.Node, hub, topic string) []rows.Column {
	switch names := eventlog.NamesOf(hub); {
	case topic == names.DeadLetter || topic == names.Late:
		return rows.RejectionColumns(topic == names.Late)
	case node.SharedSettings().IsAlarmTopic(topic):
		return alarmColumns()
	case topic == names.Events || slices.Contains(node.Plan().Routing.Topics(), topic):
		return rows.Override(rows.MessageColumns(), rows.OfQueries(node.Catalog.QueriesInto(topic)...))
	}
	return rows.OfQueries(node.Catalog.QueriesInto(topic)...)
}

// alarmColumns returns the columns of an alarm.Event.
func alarmColumns() []rows.Column {
	return []rows.Column{
		{Name: "rule", Type: rows.Text}, {Name: "key", Type: rows.Text}, {Name: "deviceId", Type: rows.Text},
		{Name: "time", Type: rows.Timestamp}, {Name: "state", Type: rows.Text}, {Name: "severity", Type: rows.Text},
		{Name: "muted", Type: rows.Boolean}, {Name: "flapping", Type: rows.Boolean}, {Name: "since", Type: rows.Timestamp},
		{Name: "values", Type: rows.JSON}, {Name: "acknowledgedBy", Type: rows.Text}, {Name: "note", Type: rows.Text},
		{Name: "reason", Type: rows.Text}, {Name: "notify", Type: rows.JSON}, {Name: "description", Type: rows.Text},
	}
}
