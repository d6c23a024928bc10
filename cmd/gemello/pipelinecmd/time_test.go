package pipelinecmd

import (
	"bytes"
	"encoding/json"
	"testing"

	"github.com/gemello/gemello/api/pipelineapi"
	"github.com/gemello/gemello/cmd/gemello/cli"
)

func TestTimeIsPrintedAsTables(t *testing.T) {
	const answer = `{"now":"2026-01-02T03:04:05Z","size":"10s","hop":"5s","windows":[
		{"end":"2026-01-02T03:04:00Z","start":"2026-01-02T03:03:50Z","closed":true,"records":30,"keys":3,"rows":2},
		{"end":"2026-01-02T03:04:05Z","start":"2026-01-02T03:03:55Z","closed":false,"records":12}],
		"policies":{},"sample":[],"partitions":[{"partition":0,"watermark":"2026-01-02T03:04:01Z","newest":"2026-01-02T03:04:03Z","lag":0,"in":42,"out":2,"adjusted":1,"dropped":0},
		{"partition":1,"lag":7,"in":0,"out":0,"adjusted":0,"dropped":0}]}`
	var at pipelineapi.PipelineTime
	if err := json.Unmarshal([]byte(answer), &at); err != nil {
		t.Fatal(err)
	}
	var out bytes.Buffer
	if err := printTime(&cli.App{Stdout: &out}, &at); err != nil {
		t.Fatal(err)
	}
	want := `PARTITION  WATERMARK                 NEWEST                    LAG  IN  OUT  ADJUSTED  DROPPED
0          2026-01-02T03:04:01.000Z  2026-01-02T03:04:03.000Z  0    42  2    1         0
1          -                         -                         7    0   0    0         0

windows of 10s every 5s
END                       STATE   RECORDS  GROUPS  ROWS
2026-01-02T03:04:00.000Z  closed  30       3       2
2026-01-02T03:04:05.000Z  open    12       -       -
`
	if out.String() != want {
		t.Errorf("got\n%swant\n%s", out.String(), want)
	}
}
