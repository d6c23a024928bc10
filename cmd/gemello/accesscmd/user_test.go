package accesscmd_test

import (
	"encoding/json"
	"io"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/gemello/gemello/cmd/gemello/cli"
	"github.com/gemello/gemello/cmd/gemello/cmdtest"
	"github.com/gemello/gemello/hub/config/configtest"
	"github.com/gemello/gemello/hub/hubtest"
	"github.com/gemello/gemello/internal/freeport"
)

func TestUsersOfANode(t *testing.T) {
	if testing.Short() {
		t.Skip("slow: runs in make test-all")
	}
	t.Parallel()
	logUsers := configtest.File(t, "users", "reader:password read:*\n")
	n := cmdtest.StartNode(t, t.TempDir(), "--log.auth_file", logUsers)
	viewer, viewerFile := n.CreateUser(t, "vic", "--role", "viewer")
	operator, operatorFile := n.CreateUser(t, "oli", "--role", "operator")
	admin, adminFile := n.CreateUser(t, "ada", "--role", "admin")
	_, limitedFile := n.CreateUser(t, "lim", "--role", "viewer", "--topics", "*")

	n.Must(t, "device", "create", "x", "--token-file", operatorFile)
	n.Must(t, "device", "create", "x", "--module", "x", "--token-file", operatorFile)
	n.Must(t, "pipeline", "apply", "x", "--query", "SELECT * INTO x FROM devices", "--token-file", operatorFile)
	n.Must(t, "policy", "create", "x", "--permissions", "ServiceConnect", "--token-file", adminFile)
	audit := n.Must(t, "audit", "--json")
	for _, want := range []string{`"actor":"oli","credential":"secret"`, `"actor":"ada"`, `users/lim role=viewer topics=*`} {
		if !strings.Contains(audit, want) {
			t.Errorf("the audit trail lacks %s:\n%s", want, audit)
		}
	}
	if audit, want := n.Must(t, "audit"), "  create users/lim role=viewer topics=*\n"; !strings.Contains(audit, want) {
		t.Errorf("the text of the audit trail lacks %q:\n%s", want, audit)
	}
	for want, args := range map[string][]string{
		"the log has a user":        {"user", "create", "reader", "--role", "viewer"},
		"is reserved":               {"user", "create", "node", "--role", "viewer"},
		"already exists":            {"user", "create", "VIC", "--role", "viewer"},
		"--role":                    {"user", "create", "new"},
		"--topics":                  {"user", "create", "new", "--role", "viewer", "--topics", ""},
		"does not exist":            {"user", "rotate", "nobody"},
		"requires the admin role":   {"connection-string", "--device", "x", "--token-file", operatorFile},
		"requires the operator":     {"device", "delete", "x", "--token-file", viewerFile},
		"can only read the topics":  {"twin", "get", "x", "--token-file", limitedFile},
		`read topic "gemello.late"`: {"tail", "gemello.late", "--token-file", limitedFile},
	} {
		if code, _, stderr := n.Run(t, "", args...); code == cli.ExitDone || !strings.Contains(stderr, want) {
			t.Errorf("%v: code %d, %s", args, code, stderr)
		}
	}

	// Every documented GET route is searched for every key. The admin's responses prove that the
	// search can find them.
	keys := regexp.MustCompile(`(?:SharedAccessKey|AccountKey)=([^;\s]+)`).FindAllStringSubmatch(
		n.Must(t, "connection-string", "--device", "x")+n.Must(t, "connection-string", "--device", "x", "--module", "x")+
			n.Must(t, "connection-string", "--policy", "x")+n.Must(t, "connection-string", "--files"), -1)
	var document struct{ Paths map[string]map[string]any }
	if _, text := n.Get(t, viewer, "/api/v1/openapi.json"); json.Unmarshal([]byte(text), &document) != nil || len(keys) != 4 {
		t.Fatalf("%d keys, and the document %.100s", len(keys), text)
	}
	for secret, seesKeys := range map[string]bool{viewer: false, operator: false, admin: true} {
		var leaks []string
		for path, methods := range document.Paths {
			if methods["get"] == nil {
				continue
			}
			_, body := n.Get(t, secret, regexp.MustCompile(`\{\w+\}`).ReplaceAllString(path, "x")+"?device=x")
			for _, key := range keys {
				if strings.Contains(body, key[1]) {
					leaks = append(leaks, path)
				}
			}
		}
		if seesKeys != (len(leaks) > 0) {
			t.Errorf("may see keys: %v; keys are in %v", seesKeys, leaks)
		}
	}

	// An admin who rotates their own secret still receives the new one.
	admin = strings.TrimSpace(n.Must(t, "user", "rotate", "ada", "--token-file", adminFile))
	n.Must(t, "user", "delete", "oli")
	n = n.Restored(t)
	for secret, want := range map[string]int{viewer: 200, admin: 200, operator: 401} {
		if status, body := n.Get(t, secret, "/api/v1/session"); status != want {
			t.Errorf("after a restore: %d %s, want %d", status, body, want)
		}
	}
	if list := n.Must(t, "user", "list"); !regexp.MustCompile(`(?s)ada +admin +all .*lim +viewer +\* .*vic +viewer`).MatchString(list) {
		t.Errorf("the users are:\n%s", list)
	}
}

func TestUsersAndSignInsOfACluster(t *testing.T) {
	if testing.Short() {
		t.Skip("slow: runs in make test-all")
	}
	t.Parallel()
	seed, _ := cmdtest.StartSharedLog(t)
	key := configtest.File(t, "hub.key", strings.Repeat("k", 32))
	var nodes []*cmdtest.Node
	for range 3 {
		address, err := freeport.Loopback()
		if err != nil {
			t.Fatal(err)
		}
		p := cmdtest.Shell{}.StartProgram(t, t.TempDir(), "serve", "--kafka", seed, "--secrets.key_file", key, "--log.partitions", "2", "--cluster.listen", address,
			"--listeners.mqtts=", "--listeners.amqps=", "--listeners.https=", "--listeners.mqtt", "127.0.0.1:0", "--listeners.admin", "127.0.0.1:0")
		nodes = append(nodes, &cmdtest.Node{Data: p.Data, Info: cmdtest.AwaitNode(t, p.Data)})
	}
	hubtest.Eventually(t, "three nodes", func() bool {
		_, status, _ := nodes[0].Run(t, "", "status")
		return strings.Contains(status, "nodes: 3")
	})
	testSignOutInACluster(t, nodes)

	// A load balancer gives all nodes one address, and so one cookie name.
	everywhere := func(p *cmdtest.Page, want int) {
		t.Helper()
		for _, n := range nodes {
			there := &cmdtest.Page{T: t, At: n.Info.Admin, Cookie: p.Cookie, Key: p.Key}
			hubtest.Eventually(t, "the session's state on every node", func() bool {
				status, _ := there.Ask("GET", "/api/v1/session", "", "Host", strings.TrimPrefix(p.At, "http://"))
				return status == want
			})
		}
	}
	for _, end := range []string{"rotate", "delete"} {
		secret, file := nodes[0].CreateUser(t, end, "--role", "viewer", "--topics", "gemello.events")
		// A node waits only briefly for the changes of other nodes, which a busy machine can exceed.
		for _, n := range nodes {
			hubtest.Eventually(t, "the user on every node", func() bool {
				status, _ := n.Get(t, secret, "/api/v1/session")
				return status == 200
			})
		}
		link := func(at *cmdtest.Node) string {
			_, code, _ := strings.Cut(strings.TrimSpace(nodes[1].Must(t, "console", "--token-file", file)), "#")
			return at.Info.Admin + "/#" + code
		}
		elsewhere := link(nodes[2])
		leaves := cmdtest.OpenLink(t, link(nodes[1]))
		everywhere(leaves, 200) // sign-ins are stored together, so the earlier code has arrived too
		stays := cmdtest.OpenLink(t, elsewhere)
		if _, who := stays.Ask("GET", "/api/v1/session", ""); !strings.Contains(who, `"role":"viewer"`) {
			t.Errorf("a viewer's link signs in as %s", who)
		}
		leaves.Ask("DELETE", "/api/v1/session", "")
		everywhere(leaves, 401)
		everywhere(stays, 200)

		ended := make(chan string, 2*len(nodes))
		for _, n := range nodes {
			for _, r := range [][3]string{
				{"POST", "/api/v1/live", `{"follow":{"a":{"topic":"gemello.events"}}}`},
				{"GET", "/api/v1/topics/gemello.events/records?follow=true", ""},
			} {
				resp := n.Bearer(t, secret, r[0], r[1], r[2])
				defer resp.Body.Close()
				if resp.StatusCode != 200 {
					t.Fatalf("%s: status %d", r[1], resp.StatusCode)
				}
				body := resp.Body
				go func() {
					text, _ := io.ReadAll(body) // the text shows how the stream has ended
					ended <- string(text)
				}()
			}
		}
		nodes[0].Must(t, "user", end, end)
		revoked := time.Now()
		for range cap(ended) {
			select {
			case text := <-ended:
				if !strings.Contains(text, "has been deleted or has a new secret") {
					t.Errorf("a stream has ended with %q", text)
				}
			case <-time.After(hubtest.Patience):
				t.Fatalf("a stream is still open after user %s", end)
			}
		}
		t.Logf("all streams ended %v after user %s", time.Since(revoked), end)
		everywhere(stays, 401)
	}
}
