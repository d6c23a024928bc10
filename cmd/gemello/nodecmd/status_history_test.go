package nodecmd

import (
	"strings"
	"testing"
	"time"

	"github.com/gemello/gemello/features/history/statusapi"
)

func TestStatusPrintsTheHistory(t *testing.T) {
	day := func(d int) time.Time { return time.Date(2030, 1, d, 0, 0, 0, 0, time.UTC) }
	for want, status := range map[string]*statusapi.Status{
		"": nil,
		"history: off, because history.location is off\n": {Reason: "history.location is off"},
		`history: 9 MiB of at most 10MiB, in s3://b/p
  devices: kept for 30d, 1 row in 9 MiB from 2030-01-01T00:00:00Z to 2030-01-05T00:00:00Z, lag 3
  devices: the history is shorter than history.keep, because older files were deleted to stay within history.max_bytes
  devices: gap from 2030-01-02T00:00:00Z to 2030-01-03T00:00:00Z, where records may be missing
  new: kept for 1h, no files yet, lag 0
  new: the history began again at 2030-01-04T00:00:00Z, because its earlier files were not at history.location
  the largest source is devices, with 100% of the history; device noisy sent about 80% of that
`: {
			Enabled: true, Location: "s3://b/p", Bytes: 9 << 20, MaxBytes: 10 << 20,
			Sources: []statusapi.Source{
				{Source: "devices", Keep: "30d", From: day(1), To: day(5), Files: 1, Bytes: 9 << 20, Rows: 1, Lag: 3, TopDevice: "noisy", TopPercent: 80, Shortened: true, Gaps: []statusapi.Gap{{From: day(2), To: day(3)}}},
				{Source: "new", Keep: "1h", Restarted: day(4)},
			},
		},
		`history: size unknown
  t: kept for 365d, state unknown
`: {
			Enabled: true, Sources: []statusapi.Source{{Source: "t", Keep: "365d", Unknown: true}},
			Problems: []statusapi.Problem{{Source: "t", Message: "the history is waiting", Detail: "no route to host", Next: "repair the network"}},
		},
	} {
		var got strings.Builder
		if (&nodeSummary{History: status}).printHistory(&got); got.String() != want {
			t.Errorf("got:\n%swant:\n%s", &got, want)
		}
	}
}
