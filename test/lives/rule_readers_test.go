//go:build lives

package lives

import (
	"encoding/json"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/gemello/gemello/test/lives/model"
)

// checkPanel checks that a dashboard's table panel has the rows and the doubts of the same query in SQL.
func (l *life) checkPanel(name string, ends model.Span, sql tableAnswer) {
	var answer struct {
		Panels []struct {
			Error  json.RawMessage
			Result tableAnswer
		}
	}
	dashboard := object{"name": "check", "panels": []object{{"title": name, "kind": "table", "sql": "SELECT * FROM " + name}}}
	l.post("/dashboard-preview", object{"dashboard": dashboard, "from": timeFlag(ends.From), "to": timeFlag(ends.To)}, &answer)

	panel := answer.Panels[0]
	if panel.Error != nil {
		l.check(fmt.Errorf("a panel of %s fails: %s", name, panel.Error))
	}
	l.compareWithSQL(name, "a panel", tableOf(panel.Result.Rows), tableOf(sql.Rows))

	if got, want := doubtCodes(panel.Result.Warnings), doubtCodes(sql.Warnings); !slices.Equal(got, want) {
		l.find(finding{Rule: honest, Table: name, Text: fmt.Sprintf("a panel of %s warns with %v, and SQL with %v", name, got, want)})
	}
}

func (l *life) compareWithSQL(name, reader string, got, sql table) {
	for _, key := range keysOf(got, sql) {
		if !slices.Equal(got[key], sql[key]) {
			l.find(finding{Rule: honest, Table: name, Text: fmt.Sprintf("%s of %s has %s for %s, and SQL has %s", reader, name, describe(got[key]), key, describe(sql[key]))})
		}
	}
}

// version is a record of a result topic, with what docs/internals/formats/row-labels.md says about its label.
type version struct {
	resultRow
	flags  string
	number uint64
}

func (v version) is(flag string) bool { return strings.Contains(v.flags, flag) }

// replaces reports whether v counts instead of an earlier record of the same row.
func (v version) replaces(earlier version) bool {
	if v.is("i") != earlier.is("i") { // a complete row beats an incomplete row
		return earlier.is("i")
	}
	return v.number >= earlier.number
}

func (l *life) versionOf(r *kgo.Record) (v version) {
	l.check(json.Unmarshal(r.Value, &v.resultRow))
	i := slices.IndexFunc(r.Headers, func(h kgo.RecordHeader) bool { return h.Key == "gemello-row" })
	if i < 0 {
		l.check(fmt.Errorf("the row %s of %s has no label", r.Value, r.Topic))
	}

	fields := strings.Split(string(r.Headers[i].Value), ".")
	v.flags = fields[0]
	v.number, _ = strconv.ParseUint(fields[1], 36, 64) // an empty number is 0
	return v
}

// checkTopic checks the readers of a result topic: a Kafka consumer gets each live row once and the table of SQL,
// and the webhook gets each live row. After a restore, a consumer's earlier rows are no longer in the topic.
func (l *life) checkTopic(name string, ends model.Span, sql table) {
	if _, wasRestored := l.model.Last(model.Restored); wasRestored {
		return
	}

	newest := map[model.Key]version{}
	live := map[model.Key][]uint64{} // the versions that the running pipeline has written
	for _, r := range l.consume(name) {
		v := l.versionOf(r)
		earlier, isKnown := newest[v.key()]
		if !isKnown || v.replaces(earlier) {
			newest[v.key()] = v
		}

		if isLive := !v.is("r"); !isLive || !ends.Has(v.Ended) {
			continue
		}
		if slices.Contains(live[v.key()], v.number) {
			l.find(finding{Rule: whole, Table: name, Text: fmt.Sprintf("the topic %s has the row %s twice", name, r.Value)})
		}
		live[v.key()] = append(live[v.key()], v.number)

		if posted := l.webhook.rowAt(position{name, r.Partition, r.Offset}); l.model.Sink == name && posted != string(r.Value) {
			l.find(finding{Rule: whole, Table: sinkName, Text: fmt.Sprintf("the webhook got %q for the row %s of %s", posted, r.Value, name)})
		}
	}

	var rows []resultRow
	for _, v := range newest {
		if !v.is("d") && ends.Has(v.Ended) {
			rows = append(rows, v.resultRow)
		}
	}
	l.compareWithSQL(name, "a Kafka consumer", tableOf(rows), sql)
}
