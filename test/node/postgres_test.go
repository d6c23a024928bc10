package node

import (
	"context"
	"errors"
	"fmt"
	"net"
	"strings"
	"testing"

	"github.com/jackc/pgx/v5/pgconn"
	"github.com/jackc/pgx/v5/pgproto3"

	"github.com/gemello/gemello/features/history/running"
	"github.com/gemello/gemello/hub"
	"github.com/gemello/gemello/hub/hubtest"
	"github.com/gemello/gemello/hub/wiretest"
	"github.com/gemello/gemello/persistence/logtest"
)

// sqlTool is a PostgreSQL connection that keeps its notices.
type sqlTool struct {
	*pgconn.PgConn
	t       *testing.T
	notices []string
}

// connectTool signs in with TLS, and checks the node's certificate.
func connectTool(n *wiretest.Node, user, secret string) (*sqlTool, error) {
	c, err := pgconn.ParseConfig(fmt.Sprintf("postgres://%s:%s@%s/any?sslmode=verify-full&sslrootcert=%s", user, secret, n.Info.Listen["postgres"][0], n.Info.CA))
	if err != nil {
		return nil, err
	}
	tool := &sqlTool{t: n.T}
	c.OnNotice = func(_ *pgconn.PgConn, notice *pgconn.Notice) { tool.notices = append(tool.notices, notice.Message) }
	if tool.PgConn, err = pgconn.ConnectConfig(n.T.Context(), c); err == nil {
		n.T.Cleanup(func() { tool.Conn().Close() })
	}
	return tool, err
}

func mustConnectTool(n *wiretest.Node, user, secret string) *sqlTool {
	n.T.Helper()
	tool, err := connectTool(n, user, secret)
	if err != nil {
		n.T.Fatal(err)
	}
	return tool
}

// ask returns all that the server says about a query: its columns, rows, notices and error.
func (c *sqlTool) ask(query string) string {
	ctx, cancel := context.WithTimeout(c.t.Context(), hubtest.Patience)
	defer cancel()
	c.notices = nil
	results, err := c.Exec(ctx, query).ReadAll()
	var answer []string
	for _, r := range results {
		for _, f := range r.FieldDescriptions {
			answer = append(answer, fmt.Sprintf("%s:%d", f.Name, f.DataTypeOID))
		}
		answer = append(answer, fmt.Sprintf("%s", r.Rows))
	}
	if err != nil {
		answer = append(answer, err.Error())
	}
	return strings.Join(append(answer, c.notices...), " ")
}

func TestSQLToolsWorkThroughEveryNodeOfACluster(t *testing.T) {
	slowInParallel(t)
	address := logtest.Serve(t, logtest.Options{}).Addr()
	start := func(name string) historyNode {
		c := historyConfig(t, address)
		c.Node.Name, c.Cluster.Listen, c.Listeners.Postgres = name, "127.0.0.1:0", "127.0.0.1:0"
		return startHistoryNode(t, c, hub.Options{})
	}
	a, b := start("a"), start("b")
	a.Device("d")
	a.send(0, 5)
	secret := a.createUser("viewer")
	tool := mustConnectTool(b.Node, "a-viewer", secret)
	hubtest.Eventually(t, "the messages", func() bool { return strings.Contains(tool.ask("SELECT count(*) FROM devices"), "[[5]]") })
	for query, want := range map[string]string{
		"SELECT deviceid, sum(n) FROM devices GROUP BY 1": "deviceId:25 sum:701 [[d 10]]", // without a notice about the history's start
		"SELECT count(*) FROM twins":                      "count:20 [[1]]",
	} {
		if got := tool.ask(query); !strings.EqualFold(got, want) {
			t.Errorf("%s gives %s, want %s", query, got, want)
		}
	}
	if got := tool.ask("SELECT count(*) FROM devices WHERE time > now() - interval '1 year'"); !strings.HasSuffix(got, "[[5]]") {
		t.Errorf("a query about the last year gives %s", got)
	}

	// The cancel request goes to the other node, as it may behind a load balancer.
	answer := make(chan string)
	go func() { answer <- tool.ask(endlessQuery) }()
	hubtest.Eventually(t, "the query in the other node's list", func() bool {
		list := wiretest.AnswerOf[running.List](a.Node, "GET", "/sql/queries", "").Queries
		return len(list) == 1 && list[0].Origin == "postgres" && list[0].User == "a-viewer" && list[0].Text == endlessQuery
	})
	other, err := net.Dial("tcp", a.Address("postgres"))
	if err != nil {
		t.Fatal(err)
	}
	defer other.Close()
	request, _ := (&pgproto3.CancelRequest{ProcessID: tool.PID(), SecretKey: tool.SecretKey()}).Encode(nil)
	if _, err := other.Write(request); err != nil {
		t.Fatal(err)
	}
	if got := <-answer; !strings.Contains(got, "due to user request (SQLSTATE 57014)") {
		t.Errorf("the canceled query gives %s", got)
	}

	a.Must("DELETE", "/users/a-viewer", "")
	ctx, cancel := context.WithTimeout(t.Context(), hubtest.Patience)
	defer cancel()
	if e, ok := errors.AsType[*pgconn.PgError](tool.WaitForNotification(ctx)); !ok || e.Code != "57P01" {
		t.Errorf("the connection of a deleted user ends with %v", e)
	}
	if _, err := connectTool(b.Node, "a-viewer", secret); err == nil || !strings.Contains(b.Must("GET", "/refusals", ""), `"listener":"postgres"`) {
		t.Errorf("a deleted user gets %v, and the refusals are %s", err, b.Must("GET", "/refusals", ""))
	}
	if n := b.Metric("gemello_postgres_sign_ins_total", `result="credentials"`); n != 1 {
		t.Errorf("%v wrong passwords were counted, want 1", n)
	}
}

// endlessQuery takes minutes, and little memory.
const endlessQuery = "SELECT count(*) FROM generate_series(1, 50000) a(x) JOIN generate_series(1, 50000) b(y) ON x + y < 0"
