package node

import (
	"fmt"
	"strings"
)

// othersUsePostgres has a user and an admin sign in, and run a query that is large enough to be charged.
func othersUsePostgres(r *poolRig) {
	for _, user := range []string{"bob", "root"} {
		query := "SELECT text FROM small --" + strings.Repeat("x", 500_000)
		if got := mustConnectTool(r.Node, user, r.secrets[user]).ask(query); got != "text:25 [[xxxxxxxxxx]]" {
			r.T.Errorf("%s got %s", user, got)
		}
	}
}

func postgresPoolCases() []poolCase {
	return []poolCase{
		{pool: "postgres-handshakes", served: othersUsePostgres, greedy: func(r *poolRig) {
			r.sendAndStall(160, r.Info.Listen["postgres"][0], nil, []byte{0, 0, 1})
		}},
		{pool: "postgres-connections", served: othersUsePostgres, greedy: func(r *poolRig) {
			for range 256 {
				if _, err := connectTool(r.Node, "vera", r.secrets["vera"]); err != nil {
					return
				}
			}
		}},
		{pool: "postgres-memory", served: othersUsePostgres, greedy: func(r *poolRig) {
			tool := mustConnectTool(r.Node, "vera", r.secrets["vera"])
			for i := range 1000 {
				if _, err := tool.Prepare(r.T.Context(), fmt.Sprint(i), "SELECT 1 --"+strings.Repeat("x", 100_000), nil); err != nil {
					return
				}
			}
		}},
		{pool: "postgres-catalog", testedBy: "features/postgres/session.TestQueriesOfTheCatalogTakeTurns"},
		{pool: "postgres-parsers", testedBy: "features/postgres/session.TestOnlyALongStatementWaitsForAParser"},
		{pool: "postgres-results", testedBy: "persistence/spool.TestASpoolTakesOnlyItsShareOfTheDisk"},
	}
}
