package reach

import (
	"slices"
	"strings"
	"testing"

	"github.com/gemello/gemello/sql"
)

func TestWhichEditsMoveTheEndOfAWait(t *testing.T) {
	const (
		session = "WITH r AS (SELECT id, v FROM s WHERE v > 0) SELECT SUM(v) AS n FROM r GROUP BY id, SessionWindow(second, 9, 60)"
		join    = "SELECT a.v FROM s a LEFT JOIN t b ON a.id = b.id AND DATEDIFF(second, a, b) BETWEEN 0 AND 6"
	)
	ends := func(text string) []string {
		queries, err := sql.Compile(text, sql.Options{})
		if err != nil {
			t.Fatal(err)
		}
		return endsOfWaits(queries[0])
	}
	for _, c := range []struct {
		query, from, to string
		moves           bool
	}{
		{session, "9,", "3,", true},
		{session, "60", "30", true},
		{session, "v > 0", "v > 1", true},
		{session, "BY id", "BY id, v", true},
		{session, "SUM(v)", "COUNT(*) AS c, MAX(v)", false},
		{session, "SELECT id", "SELECT w, id", false},
		{join, "AND 6", "AND 2", true},
		{join, "BETWEEN 0", "BETWEEN 1", false},
		{join, "a.v", "a.v, b.w", false},
		{strings.Replace(join, "LEFT", "", 1), "AND 6", "AND 2", false},
	} {
		old, next := ends(c.query), ends(strings.Replace(c.query, c.from, c.to, 1))
		if slices.Equal(old, next) == c.moves {
			t.Errorf("replacing %q with %q gives %q after %q", c.from, c.to, next, old)
		}
	}
}
