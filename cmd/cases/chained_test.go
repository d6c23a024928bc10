package cases

import (
	"path/filepath"
	"testing"
)

func TestChainedInputKeepsItsTimesInAnyOrder(t *testing.T) {
	dir := put(t, map[string]string{"case.yaml": `
query: SELECT SUM(n) AS n INTO o FROM daily TIMESTAMP BY t GROUP BY TumblingWindow(day, 7)
inputs:
  daily:
    chained: true
    rows: [{n: 1, t: 2024-01-10T00:00:00Z}, {n: 2, t: 2024-01-02T00:00:00Z}, {n: 4, t: 2024-01-08T00:00:00Z}]
expect: [{n: 6}, {n: 1}]
`})
	if got := runFile(t, filepath.Join(dir, "case.yaml"), Options{})[0]; got != "" {
		t.Error(got)
	}
}
