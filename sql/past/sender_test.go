package past

import (
	"fmt"
	"strings"
	"testing"

	"github.com/gemello/gemello/persistence/history"
)

func TestAQuerySaysHowToTellTheSensorsOfAGatewayApart(t *testing.T) {
	t.Parallel()
	rows := []history.Row{message("gateway", 1, `[{"deviceId":1001},{"deviceId":1002}]`)}
	for key, want := range map[string]string{"deviceId": "write payload.deviceId", "topic": "[User].[topic]", "payload.deviceId": ""} {
		out := runQuery(t, "SELECT COUNT(*) AS n FROM devices GROUP BY "+key, Options{Reader: readerOf(rows, 1)})
		if out.err != nil || !strings.Contains(fmt.Sprint(out.warnings), want) || (want == "" && len(out.warnings) > 0) {
			t.Errorf("GROUP BY %s: the warnings are %v (%v)", key, out.warnings, out.err)
		}
	}
}
