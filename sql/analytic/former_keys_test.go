package analytic

import (
	"testing"

	"github.com/gemello/gemello/sql"
	"github.com/gemello/gemello/windows"
	"github.com/gemello/gemello/windows/stage/stagetest"
)

// The files have the histories of these calls, as two releases encoded them. The first column had the values
// from 20 to 31, with "95" in place of 25, and the second column was always "x".
func TestHistoriesOfEarlierReleasesContinue(t *testing.T) {
	top := call(sql.AnalyticCollectTop, 100, 3)
	top.Order = []sql.AnalyticOrder{{Column: 1}, {Column: 0, Desc: true}, {Column: 1, Desc: true}}
	spike := call(sql.AnalyticSpikeAndDip, 100, 20)
	spike.Confidence, spike.Spikes = 95, true

	// 0.3 has stored the number in place of the text.
	for release, most := range map[string]string{"0.3": "95", "0.4": `"95"`} {
		r := newRig(t, 1<<20, aggregate(windows.Min, 100), aggregate(windows.Max, 100), top, spike)
		r.store = stagetest.ReadStore(t, "testdata/histories-"+release+".hex")
		r.start(1 << 20)

		r.feed(30, "k", windows.BigintOf(60), windows.StringOf("x"))
		want := "20 " + most + ` [{rank:1;value:"95";} {rank:2;value:60;} {rank:3;value:31;}]`
		if got := show(r.newest[:3]...); got != want {
			t.Errorf("%s: got %s, want %s", release, got, want)
		}

		r.feed(31, "k", windows.BigintOf(500), windows.StringOf("x"))
		if got := show(r.newest[1], r.newest[3].Record().Fields[0].Value); got != "500 1" {
			t.Errorf("%s: a spike gives the maximum and the verdict %s", release, got)
		}
	}
}
