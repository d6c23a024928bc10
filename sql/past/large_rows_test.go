package past

import (
	"fmt"
	"strings"
	"testing"

	"github.com/gemello/gemello/persistence/history"
)

func TestAQueryCannotMultiplyALargeValue(t *testing.T) {
	rows := []history.Row{message("a", 1, `{"s":"`+strings.Repeat("x", 250_000)+`"}`), message("a", 2, `{"s":"x"}`)}
	const lag = " FROM devices) SELECT LAG(LEN(c0)) OVER (LIMIT DURATION(hour, 1)) AS n, * FROM a"
	for _, c := range []struct{ before, column, after, want string }{
		{"WITH a AS (SELECT ", "s AS c%d", lag, "the row of a step is larger"},
		{"WITH b AS (SELECT MAX(s) AS s FROM devices GROUP BY TumblingWindow(second, 1)), a AS (SELECT ", "s AS c%d",
			" FROM b) SELECT LAG(LEN(c0)) OVER (LIMIT DURATION(hour, 1)) AS n, * FROM a", "the row of a step is larger"},
		{"SELECT ", "LEN(MAX(COALESCE(s, '%[1]d'))) AS c%[1]d", " FROM devices", "the arguments of the aggregates are larger"},
		{"SELECT ", "GetArrayLength(CollectTop(1%[1]d) OVER (ORDER BY s)) AS c%[1]d", " FROM devices", "the arguments of the aggregates are larger"},
	} {
		for _, count := range []int{2, 20} {
			var columns []string
			for i := range count {
				columns = append(columns, fmt.Sprintf(c.column, i))
			}
			query := c.before + strings.Join(columns, ", ") + c.after
			got := runQuery(t, query, Options{Reader: readerOf(rows, 2)})
			if refused := strings.Contains(fmt.Sprint(got.warnings), c.want); got.err != nil || len(got.rows) == 0 || refused != (count == 20) {
				t.Errorf("%s: %d rows, %v, %v", query, len(got.rows), got.warnings, got.err)
			}
		}
	}
}
