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
		{query: session, from: "9,", to: "3,", moves: true},
		{query: session, from: "60", to: "30", moves: true},
		{query: session, from: "v > 0", to: "v > 1", moves: true},
		{query: session, from: "BY id", to: "BY id, v", moves: true},
		{query: session, from: "SUM(v)", to: "COUNT(*) AS c, MAX(v)", moves: false},
		{query: session, from: "SELECT id", to: "SELECT w, id", moves: false},
		{query: join, from: "AND 6", to: "AND 2", moves: true},
		{query: join, from: "BETWEEN 0", to: "BETWEEN 1", moves: false},
		{query: join, from: "a.v", to: "a.v, b.w", moves: false},
		{query: strings.Replace(join, "LEFT", "", 1), from: "AND 6", to: "AND 2", moves: false},
	} {
		old, next := ends(c.query), ends(strings.Replace(c.query, c.from, c.to, 1))
		if slices.Equal(old, next) == c.moves {
			t.Errorf("replacing %q with %q gives %q after %q", c.from, c.to, next, old)
		}
	}
}
