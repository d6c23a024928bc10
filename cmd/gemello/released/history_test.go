package released_test

import (
	"fmt"
	"os"
	"path/filepath"
	"testing"

	"github.com/gemello/gemello/features/history/statusapi"
	"github.com/gemello/gemello/hub/datadir"
)

// writeHistory copies the messages of the devices and the topic readings to files.
func (p *releasedPlant) writeHistory() {
	p.CLI("topic", "set", "readings", "--history", "36500d")
	p.Must("POST", "/history/flush", nil, nil)
}

// copyReleasedHistory does what the manual asks for between a restore and the first start.
func copyReleasedHistory(t *testing.T, release, data string) {
	t.Helper()
	old := t.TempDir()
	if err := unpackDir(filepath.Join("..", "testdata", "released", release+".tar.gz"), old); err != nil {
		t.Fatal(err)
	}
	if err := os.Rename(filepath.Join(old, datadir.HistoryDir), filepath.Join(data, datadir.HistoryDir)); err != nil {
		t.Fatal(err)
	}
}

// temperatures returns all temperatures that devices have ever sent, with the devices' IDs.
func (p *releasedPlant) temperatures(header ...string) []string {
	var answer struct {
		Rows []struct {
			DeviceID    string
			Temperature int
		}
	}
	p.Must("POST", "/sql", map[string]string{"query": "SELECT deviceId, temperature FROM devices WHERE temperature > 0", "from": "start"}, &answer, header...)
	return sortedTexts(answer.Rows)
}

// checkHistory expects each record once. In a data directory, the log overlaps the files. After a
// restore the log is empty, so the rows can come only from the release's files.
func (p *releasedPlant) checkHistory() {
	p.want("the history of the devices", p.temperatures(), "[{fleet-1 31} "+p.either("{fleet-1 34} ", "")+"{fleet-2 32} {fleet-3 33}]")

	// The backups of 0.4 and 0.5 have the history setting of a topic, but not the topic.
	if p.restored && (p.release == "b9b78e02" || p.release == "2f48efd7") {
		p.CLI("topic", "create", "readings")
	}
	p.want("the history of readings",
		p.CLI("sql", "SELECT COUNT(*) AS n, SUM(volts) AS volts FROM readings WHERE site <> 'next'", "--from", "start", "--format", "jsonl"),
		p.either(`{"n":5,"volts":40.5}`, `{"n":4,"volts":32.5}`)+"\n")
}

// checkHistoryGrows checks that the node adds the messages of the other checks to the release's files.
// The release was killed, so a restored hub must report a gap.
func (p *releasedPlant) checkHistoryGrows() {
	before := fmt.Sprint(p.temperatures())
	p.Must("POST", "/history/flush", nil, nil)
	p.want("the history after a flush", p.temperatures(), before)
	var status statusapi.Status
	p.Must("GET", "/history", nil, &status)
	var sources []string
	for _, s := range status.Sources {
		sources = append(sources, fmt.Sprintf("%s rows=%d gaps=%d", s.Source, s.Rows, len(s.Gaps)))
	}
	p.want("the files of the history", sources, p.either("[devices rows=21 gaps=0 readings rows=7 gaps=0]", "[devices rows=20 gaps=1 readings rows=4 gaps=1]"))
}
