package pipelines

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/gemello/gemello/actors/partition/partitiontest"
	"github.com/gemello/gemello/windows"
)

func TestPatternsAgreeWithAModel(t *testing.T) {
	const query = `SELECT *, System.Timestamp() AS at INTO o FROM a TIMESTAMP BY t MATCH_RECOGNIZE (LIMIT DURATION(second, 15) %s
		MEASURES Low.id AS low, Up.id AS up PATTERN (Low Up+) DEFINE Low AS v < 5, Up AS v >= Low.v AND v <> PREV(v))`
	partitions := []struct {
		clause string
		key    func(reading) string
	}{{"PARTITION BY deviceId", deviceOf}, {"PARTITION BY site", siteOf}, {"", noKey}}
	runSeeds(t, 3, seedCount(8), func(t *testing.T, seed uint64) {
		s, by := newScene(seed+2, "a"), partitions[seed%3]
		var want []string
		for i, low := range s.readings {
			last, at := low, low.t+15*windows.Second
			for _, e := range slices.DeleteFunc(slices.Clone(s.readings[i+1:]), func(e reading) bool { return by.key(e) != by.key(low) || e.t >= at }) {
				if e.v < low.v || e.v == last.v {
					at = e.t
					break
				}
				last = e
			}
			if 0 < low.v && low.v < 5 && last != low {
				want = append(want, fmt.Sprintf(`{"low":%d,"up":%d,"at":%q}`, low.id, last.id, at))
			}
		}
		s.expect(t, fmt.Sprintf(query, by.clause), want)
	})
}

func TestOneDroppedMatchGetsARemark(t *testing.T) {
	r := newRig(t, Options{FromDevices: true, Partitions: 1}, 0)
	r.plans([]Definition{{Name: "p", Early: windows.Hour, Query: `SELECT * INTO o FROM devices MATCH_RECOGNIZE (LIMIT DURATION(hour, 1) PARTITION BY deviceId
		MEASURES COUNT(*) AS n PATTERN ((A|B)+ C) DEFINE A AS A.v > 0, B AS B.v > 0, C AS C.v < 0 AND SUM(A.v) > SUM(B.v))`}}, nil)
	for i := range 14 {
		r.message(1, "d", fmt.Sprintf(`{"v":%d}`, 1<<i))
	}
	r.message(2, "other", "{}")
	tally := r.core.Remarks(partitiontest.Base)["p"]
	tally.Input = 1e9
	if lines := tally.Lines(""); len(lines) != 1 || !strings.Contains(lines[0], "dropped any match") {
		t.Errorf("the remarks of %+v are %q", tally, lines)
	}
}
