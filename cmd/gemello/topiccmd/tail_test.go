package topiccmd_test

import (
	"bytes"
	"context"
	"fmt"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"time"

	"github.com/gemello/gemello/api/client"
	"github.com/gemello/gemello/cmd/gemello/cli"
	"github.com/gemello/gemello/cmd/gemello/cmdtest"
	"github.com/gemello/gemello/hub/config/configtest"
)

func TestTailPrintsLinesAndStopsAtTheLimit(t *testing.T) {
	f := cmdtest.NewFakeAdmin(t)
	code, stdout, stderr := f.Run(t, "", "tail", "results", "--from", "start", "--limit", "2")
	if want := `{"topic":"results","offset":0}` + "\n" + `{"topic":"results","offset":1}` + "\n"; code != cli.ExitDone || stdout != want {
		t.Errorf("code %d, stdout %q, stderr %q", code, stdout, stderr)
	}
	f.Called(t, "GET /api/v1/topics/results/records?follow=true&from=start&limit=2")
}

func TestTailSaysWhenTheNodeEndsIt(t *testing.T) {
	f := cmdtest.NewFakeAdmin(t)
	code, stdout, stderr := f.Run(t, "", "tail", "results")
	if code != cli.ExitFailed || strings.Count(stdout, "\n") != 3 || !strings.Contains(stderr, "stopped sending the records of results") {
		t.Errorf("code %d, stdout %q, stderr %q", code, stdout, stderr)
	}
	if code, _, stderr := f.Run(t, "", "tail", "results", "--follow=false"); code != cli.ExitDone {
		t.Errorf("without --follow: code %d, stderr %q", code, stderr)
	}
}

func TestTailEndsWithItsContext(t *testing.T) {
	ctx, cancel := context.WithTimeout(t.Context(), 10*time.Second)
	defer cancel()
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if cmdtest.AnswerVersion(w, r) {
			return
		}
		fmt.Fprintln(w, "{}")
		w.(http.Flusher).Flush()
		cancel()
		<-r.Context().Done()
	}))
	defer server.Close()
	token := configtest.File(t, "token", cmdtest.Token)
	code, stdout, stderr := cmdtest.Shell{}.RunContext(ctx, "tail", "t", "--admin", server.URL, "--token-file", token)
	if code != cli.ExitDone || stderr != "" || stdout != "{}\n" && stdout != "" {
		t.Errorf("code %d, stdout %q, stderr %q", code, stdout, stderr)
	}
}

func TestTailTakesLongLines(t *testing.T) {
	long := `{"value":"` + strings.Repeat("x", 1<<20) + `"}`
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) { fmt.Fprintln(w, long) }))
	defer server.Close()
	api, err := client.New(client.Options{URL: server.URL})
	if err != nil {
		t.Fatal(err)
	}
	c := &cli.AdminClient{Client: api}
	var got bytes.Buffer
	if err := c.Tail(t.Context(), "t", cli.TailOptions{From: "start"}, func(line []byte) error { got.Write(line); return nil }); err != nil {
		t.Fatal(err)
	}
	if got.String() != long {
		t.Errorf("%d bytes of %d", got.Len(), len(long))
	}
}

func TestTailWarnsOnlyAboutFieldsThatNoDeviceHasSent(t *testing.T) {
	// The built-in endpoint has only the event of the device's creation, and its first message is on the way.
	answers := map[string]string{
		"/api/v1/topics/gemello.events/fields": `{"records":1,"fields":[{"path":["etag"]}]}`,
		"/api/v1/topics/devices/fields":        `{"records":1,"fields":[{"path":["temperature"]}]}`,
	}
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if cmdtest.AnswerVersion(w, r) {
			return
		}
		fmt.Fprint(w, answers[r.URL.Path])
	}))
	defer server.Close()
	token := configtest.File(t, "token", cmdtest.Token)

	for condition, wantWarning := range map[string]bool{"temperature = 35": false, "etag = 'a'": false, "humidity = 35": true} {
		code, _, stderr := cmdtest.Shell{}.RunContext(t.Context(),
			"tail", "gemello.events", "--where", condition, "--follow=false", "--admin", server.URL, "--token-file", token)
		if code != cli.ExitDone || strings.Contains(stderr, "has no field") != wantWarning {
			t.Errorf("%s: code %d, stderr %q", condition, code, stderr)
		}
	}
}
