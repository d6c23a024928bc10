package topiccmd_test

import (
	"net/url"
	"strings"
	"testing"
	"time"

	"github.com/gemello/gemello/cmd/gemello/cli"
	"github.com/gemello/gemello/cmd/gemello/cmdtest"
)

func TestTailAsksForTheRecordsThatItsFlagsName(t *testing.T) {
	f := cmdtest.NewFakeAdmin(t)
	code, _, stderr := f.Run(t, "", "tail", "t", "--follow=false", "--last", "20", "--after", "0:17,1:4", "--key", "d/1", "--where", "n > 1", "--rate", "5", "--since", "2026-01-02T03:04:05Z")
	if code != cli.ExitDone {
		t.Fatalf("code %d, stderr %q", code, stderr)
	}
	f.Called(t, "GET /api/v1/topics/t/records?after=0%3A17%2C1%3A4&follow=false&from=end&key=d%2F1&last=20&rate=5&since=2026-01-02T03%3A04%3A05Z&where=n+%3E+1")
}

func TestTailSinceADuration(t *testing.T) {
	f := cmdtest.NewFakeAdmin(t)
	if code, _, stderr := f.Run(t, "", "tail", "t", "--follow=false", "--since", "2h"); code != cli.ExitDone {
		t.Fatalf("code %d, stderr %q", code, stderr)
	}
	_, query, _ := strings.Cut(f.Calls[len(f.Calls)-1], "?")
	q, err := url.ParseQuery(query)
	if err != nil {
		t.Fatal(err)
	}
	since, err := time.Parse(time.RFC3339Nano, q.Get("since"))
	if ago := time.Since(since); err != nil || ago < 2*time.Hour || ago > 3*time.Hour {
		t.Errorf("since %v, %v", since, err)
	}
}

func TestTailRefusesFlagsThatNameNoRecords(t *testing.T) {
	f := cmdtest.NewFakeAdmin(t)
	for _, args := range [][]string{{"--since", "yesterday"}, {"--last", "-1"}, {"--rate", "-1"}} {
		code, _, stderr := f.Run(t, "", append([]string{"tail", "t"}, args...)...)
		if code != cli.ExitUsage || !strings.Contains(stderr, args[0]) {
			t.Errorf("%q: code %d, stderr %q", args, code, stderr)
		}
	}
}
