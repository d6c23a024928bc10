package nodecmd

import (
	"context"
	"io"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	"github.com/gemello/gemello/api/client"
	"github.com/gemello/gemello/cmd/gemello/alarmcmd"
	"github.com/gemello/gemello/cmd/gemello/cli"
)

func TestStatusSaysWhenItsAlarmsAreUnknownOrLate(t *testing.T) {
	for _, c := range []struct {
		name, body, want string
		status           int
		timedOut         bool
	}{
		{name: "no alarms", status: http.StatusOK, body: `{}`},
		{name: "a gateway", status: http.StatusNotImplemented},
		{name: "a node without the route", status: http.StatusNotFound},
		{name: "an error", status: http.StatusInternalServerError, want: "alarms: unknown: "},
		{name: "no answer", status: http.StatusOK, timedOut: true, want: "did not answer in time"},
		{name: "another node's problem", status: http.StatusOK, body: `{"active":1,"problem":"the rules are behind"}`, want: "the rules are behind"},
	} {
		t.Run(c.name, func(t *testing.T) {
			server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
				w.WriteHeader(c.status)
				_, _ = io.WriteString(w, c.body)
			}))
			defer server.Close()
			admin, err := client.New(client.Options{URL: server.URL, Token: "token"})
			if err != nil {
				t.Fatal(err)
			}
			ctx, cancel := context.WithCancel(t.Context())
			defer cancel()
			if c.timedOut {
				cancel()
			}
			s := nodeSummary{Alarms: alarmcmd.AlarmSummary(ctx, &cli.AdminClient{Client: admin})}
			var b strings.Builder
			s.printAlarms(&b)
			if got := b.String(); !strings.Contains(got, c.want) || c.want == "" && got != "" {
				t.Errorf("the status has %q, want %q", got, c.want)
			}
		})
	}
}
