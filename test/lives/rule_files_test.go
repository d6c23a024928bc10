//go:build lives

package lives

import (
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/gemello/gemello/test/lives/model"
)

// fileGrace is more than the time for which a cluster keeps a replaced file. Its successor waits until then.
const fileGrace = 16 * time.Minute

// checkFiles checks that another program finds the tables and the readings in the history's files, after a flush with
// a merge. The input must have rested.
func (l *life) checkFiles() {
	restedFrom := time.Now().Add(-restTime)

	tables := l.mergeTables()
	for _, name := range slices.Sorted(maps.Keys(tables)) {
		l.compareWithSQL(name, "the folder", l.tableInFiles(name), tables[name])
	}
	l.checkReadingsInFiles()

	// The files equal the answers of SQL, so this compares them with the model.
	l.checkReadings()
	for _, name := range l.pipelineNames() {
		l.checkTable(name, restedFrom)
	}
}

// mergeTables brings the files up to date, and returns the tables that they must have.
func (l *life) mergeTables() (tables map[string]table) {
	isSame := func(a, b table) bool { return maps.EqualFunc(a, b, slices.Equal) }

	// A window can close during the flush, or retention can take a row.
	tables = l.queryAllTables()
	merge := func() error {
		before := tables

		flush{Merge: true}.do(l)
		if l.Nodes > 1 {
			elapse(fileGrace) // a leap would end the recorder's session, and the wait would begin again
			flush{Merge: true}.do(l)
		}

		tables = l.queryAllTables()
		if !maps.EqualFunc(before, tables, isSame) {
			return fmt.Errorf("each flush changes the tables, last from %v to %v", before, tables)
		}
		return nil
	}

	// A cluster's attempt takes longer than insist goes on, so it would never be repeated.
	for spare := 2; l.Nodes > 1 && spare > 0; spare-- {
		if merge() == nil {
			return tables
		}
	}

	l.insist(merge)
	return tables
}

// queryAllTables returns all rows of each result topic, even if they are about to expire or have no pipeline.
func (l *life) queryAllTables() map[string]table {
	tables := map[string]table{}
	for name := range l.model.Tables {
		// A window stays open for the pipeline's delay after its end.
		rows := l.queryTable(name, l.allEnds(), onlyStored).Rows
		tables[name] = tableOf(slices.DeleteFunc(rows, func(r resultRow) bool { return r.State == "open" }))
	}
	return tables
}

// allEnds returns a span with the end of every window that can have a row.
func (l *life) allEnds() model.Span {
	return model.Span{From: l.born.Add(-2 * longestWindow), To: time.Now().Add(2 * longestWindow)}
}

// tableInFiles returns what WHERE current finds in the files of a result topic.
func (l *life) tableInFiles(name string) table {
	var rows []resultRow
	for _, r := range l.readDays("topics/" + name) {
		if !r["current"].Boolean() {
			continue
		}

		row := resultRow{
			DeviceID: r.text("fields.deviceId"), Site: r.text("fields.site"),
			Began: r.time("period_start"), Ended: r.time("period_end"), V: r.number("fields.v"),
		}
		row.N = numberOf(r.number("fields.n")).N
		rows = append(rows, row)
	}
	return tableOf(rows)
}

// checkReadingsInFiles checks that the devices' files have the readings of SQL, and no others.
func (l *life) checkReadingsInFiles() {
	got, want := describeReadings(l.readingsInFiles()), describeReadings(l.queryReadings(l.wholeLife(), "").Rows)

	// The log can still have a reading whose file has expired.
	for _, r := range l.model.Readings {
		if l.mayHaveExpired(r) {
			delete(got, r.ID)
			delete(want, r.ID)
		}
	}

	for _, id := range slices.Concat(slices.Sorted(maps.Keys(want)), slices.Sorted(maps.Keys(got))) {
		if !slices.Equal(got[id], want[id]) {
			text := fmt.Sprintf("the folder of the devices has %q for the message %s, and SQL has %q", got[id], id, want[id])
			l.find(finding{Rule: honest, Table: readingsTable, Text: text})
		}
	}
}

// readingsInFiles leaves out a voided reading, unless its row still has a value.
func (l *life) readingsInFiles() (readings []storedReading) {
	for _, r := range l.readDays(readingsTable) {
		var body struct{ ID string }
		l.check(json.Unmarshal([]byte(r.text("body")), &body))

		reading := storedReading{ID: body.ID, DeviceID: r.text("device"), Measured: r.time("measured")}
		if l.model.Type != nil {
			reading.Energy = r.number("fields." + l.model.Type.Field)
		}

		if !r.isVoided() || reading.Energy != nil {
			readings = append(readings, reading)
		}
	}
	return readings
}

// describeReadings returns the copies of each message, in order.
func describeReadings(readings []storedReading) map[string][]string {
	copies := map[string][]string{}
	for _, r := range readings {
		copies[r.ID] = append(copies[r.ID], fmt.Sprintf("%s of %s at %s", numberOf(r.Energy), r.DeviceID, timeFlag(r.Measured)))
		slices.Sort(copies[r.ID])
	}
	return copies
}
