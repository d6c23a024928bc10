package node

import (
	"fmt"
	"strings"
	"testing"

	"github.com/gemello/gemello/hub"
	"github.com/gemello/gemello/hub/config"
)

func TestRereadWithACorrectedDecoder(t *testing.T) {
	if testing.Short() {
		t.Skip("slow: runs in make test-all")
	}
	t.Parallel()
	const (
		probe = `
devices: tags.model = 'probe'
fields: {level: number}
drivers: [{format: bytes, decoder: "function decodeUplink(i) { return {data: {level: i.bytes[0] / %d}} }"}]`
		query   = `{"query":"SELECT COUNT(*) AS n, SUM(level) AS total FROM devices","from":"1h"}`
		warning = "read in another way"
	)
	for _, withHistory := range []bool{true, false} {
		t.Run(fmt.Sprint("history=", withHistory), func(t *testing.T) {
			t.Parallel()
			c := historyConfig(t)
			if !withHistory {
				c.History.Location = config.HistoryOff
			}
			n := startHistoryNode(t, c, hub.Options{})
			n.Device("d")
			n.Device("late")
			n.Must("PATCH", "/twins/d", `{"tags":{"model":"probe"}}`)
			n.applyType("probe", fmt.Sprintf(probe, 1))
			n.Message("d", "\x14")
			if withHistory {
				n.flush()
			}
			n.Message("d", "\x29")
			n.await("GET", "/devices/d/latest", "", `["level"],"value":41.0`)
			wantTexts(t, n.applyType("probe", fmt.Sprintf(probe, 2)), warning)
			wantTexts(t, n.Must("POST", "/sql", query), `"n":2,"total":61`, warning)

			n.await("POST", "/types/probe/reread", "{}", `"state":"running"`)
			n.await("GET", "/types/probe/reread", "", `"state":"done"`, `"counts":{"changed":2}`)
			n.await("GET", "/devices/d/latest", "", `["level"],"value":20.5`)
			if got := n.Metric("gemello_type_reread_messages_total"); got != 2 {
				t.Errorf("the metric counts %v messages, want 2", got)
			}
			n.Must("PATCH", "/twins/d", `{"tags":{"model":null}}`)
			if answer := n.Must("POST", "/sql", query); !strings.Contains(answer, `"n":2,"total":30.5`) || strings.Contains(answer, warning) {
				t.Errorf("after the reread, the query returns %s", answer)
			}

			n.Message("late", "\x02")
			n.Must("PATCH", "/twins/late", `{"tags":{"model":"probe"}}`)
			n.await("POST", "/sql", query, warning)
		})
	}
}
