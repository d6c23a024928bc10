//go:build lives

package lives

import (
	"fmt"
	"net/http"
	"os"
	"strings"
)

// damageFile damages a file of a result topic without a history. That loses nothing, because the log has the rows.
type damageFile struct {
	Table  string `required:"true" oneof:"hourly daily sites used"`
	File   int    // any number stands for some file
	Delete bool   // otherwise, the file loses its end
	Query  bool   // a query meets the damage at once; otherwise a merge, a repair or a backup may be the first
}

func (damageFile) pick(d *dice) []action {
	a := damageFile{Table: d.pipeline(), File: d.IntN(8), Delete: d.chance(2), Query: d.chance(2)}
	return append(d.sometimes(2, flush{}), a)
}

func (a damageFile) do(l *life) {
	const left = 100 // bytes, which are fewer than any footer has

	if table, exists := l.model.Tables[a.Table]; !exists || table.HasHistory {
		return
	}

	l.endTrouble()
	files := l.historyFiles("topics/" + a.Table + "/*")
	if len(files) == 0 {
		return
	}

	if file := files[a.File%len(files)]; a.Delete {
		l.note("rm %s", file)
		l.check(os.Remove(file))
	} else {
		l.note("truncate -s %d %s", left, file)
		l.check(os.Truncate(file, left))
	}

	if a.Query {
		l.checkFailsOnlyOnce(a.Table)
	}
}

// checkFailsOnlyOnce checks that a query of a table works when it is run again, if its error has asked for that.
func (l *life) checkFailsOnlyOnce(name string) {
	ends := l.allEnds()
	query := jsonOf(object{"query": "SELECT * FROM " + name, "from": timeFlag(ends.From), "to": timeFlag(ends.To)})
	n := l.nextNode()

	_, err := l.request(n, http.MethodPost, "/api/v1/sql", query)
	if err != nil && strings.Contains(err.Error(), "run the query again") {
		_, err = l.request(n, http.MethodPost, "/api/v1/sql", query)
	}
	if err != nil {
		l.check(fmt.Errorf("a damaged file stops the queries of %s: %w", name, err))
	}
}
