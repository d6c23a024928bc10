package past

import (
	"errors"
	"fmt"
	"maps"
	"strings"
	"testing"

	"github.com/gemello/gemello/persistence/history"
	sp "github.com/gemello/gemello/sql/payload/sparkplug/sparkplugtest"
	"github.com/gemello/gemello/sql/pipeline"
)

func sparkplugMessage(device string, seconds int64, messageType string, body []byte) history.Row {
	row := message(device, seconds, string(body))
	row.Properties = history.AppendProperties(nil, maps.All(map[string]string{"topic": "spBv1.0/g/" + messageType + "/n"}))
	return row
}

func TestAliasesHaveTheNamesOfTheNewestEarlierBirthInTheRange(t *testing.T) {
	q, err := Compile("SELECT name, value FROM devices WHERE messageType = 'NDATA'", CompileOptions{Payload: pipeline.Payload{Format: pipeline.Sparkplug}})
	if err != nil {
		t.Fatal(err)
	}
	rows := []history.Row{
		sparkplugMessage("a", -1, "NBIRTH", sp.Birth("outside")),
		sparkplugMessage("a", 1, "NDATA", sp.Data(1, 1)),
		sparkplugMessage("a", 2, "NBIRTH", sp.Birth("temp")),
		sparkplugMessage("b", 3, "NDATA", sp.Data(1, 2)),
		sparkplugMessage("a", 4, "NDATA", sp.Data(1, -3)),
		sparkplugMessage("a", 5, "NBIRTH", sp.Birth("level")),
		sparkplugMessage("a", 6, "NDATA", sp.Data(1, -4)),
	}
	for _, size := range []int{1, 3, 10} {
		out := runCompiled(t.Context(), q, Options{Reader: readerOf(rows, size), Workers: 3})
		if want := `{"name":"1","value":1} {"name":"1","value":2} {"name":"temp","value":-3} {"name":"level","value":-4}`; out.text() != want {
			t.Errorf("parts of %d records: %s (%v), want %s", size, out.text(), out.err, want)
		}
		if len(out.warnings) != 1 || !strings.Contains(out.warnings[0].Message, "2 in all") {
			t.Errorf("parts of %d records: the warnings are %v", size, out.warnings)
		}
	}
	for i := range int64(100) {
		rows = append(rows, sparkplugMessage("a", 10+i, "NBIRTH", sp.Birth(fmt.Sprintf("%01000d", i))))
	}
	out := runCompiled(t.Context(), q, Options{Reader: readerOf(rows, 10), MaxMemory: 1 << 20})
	if _, ok := errors.AsType[*MemoryError](out.err); !ok {
		t.Errorf("births beyond the query's memory: %v", out.err)
	}
}
