package accesscmd_test

import (
	"context"
	"io"
	"net/http"
	"regexp"
	"strings"
	"testing"

	"github.com/gemello/gemello/cmd/gemello/cmdtest"
	"github.com/gemello/gemello/hub/hubtest"
)

// testSignOutInACluster signs a user out who has an open stream on every node.
func testSignOutInACluster(t *testing.T, nodes []*cmdtest.Node) {
	_, file := nodes[0].CreateUser(t, "sam", "--role", "viewer")
	p := cmdtest.OpenLink(t, strings.TrimSpace(nodes[0].Must(t, "console", "--token-file", file)))
	await := func(n *cmdtest.Node, pattern string, command ...string) {
		t.Helper()
		want := regexp.MustCompile(pattern)
		hubtest.Eventually(t, pattern, func() bool {
			_, stdout, _ := n.Run(t, "", command...)
			return want.MatchString(stdout)
		})
	}
	ctx, cancel := context.WithTimeout(t.Context(), 2*hubtest.Patience)
	defer cancel()
	var streams []io.Reader
	for _, n := range nodes {
		await(n, `sam +viewer +console +127\.0\.0\.1`, "user", "sessions")
		r, err := http.NewRequestWithContext(ctx, "GET", n.Info.Admin+"/api/v1/topics/gemello.events/records?follow=true", nil)
		if err != nil {
			t.Fatal(err)
		}
		r.Host = strings.TrimPrefix(p.At, "http://")
		r.AddCookie(p.Cookie)
		r.Header.Set("x-gemello-session", p.Key)
		resp, err := cmdtest.HTTPClient().Do(r)
		if err != nil || resp.StatusCode != http.StatusOK {
			t.Fatalf("cannot open a stream: %v, %v", resp, err)
		}
		defer resp.Body.Close()
		streams = append(streams, resp.Body)
	}
	p.Ask("POST", "/api/v1/session", `{"user":"sam","secret":"wrong"}`)
	if said := nodes[1].Must(t, "user", "sign-out", "sam"); !strings.Contains(said, "ended: 1") {
		t.Errorf("sign-out has printed %q", said)
	}
	for i, stream := range streams {
		if text, err := io.ReadAll(stream); !strings.Contains(string(text), "sign in again") {
			t.Errorf("a stream has ended with %q, %v", text, err)
		}
		if list := nodes[i].Must(t, "user", "sessions"); strings.Contains(list, "sam") {
			t.Errorf("the sessions are %s", list)
		}
	}
	await(nodes[2], `by sam \(code\) from \S+  sign-in console role=viewer\n`, "audit")
	await(nodes[2], `by admin .* sign-out users/sam\n`, "audit")
	await(nodes[2], `sign-in reason=secret user=sam  refused`, "audit")
}
