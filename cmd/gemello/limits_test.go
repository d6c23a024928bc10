package main

import (
	"net/http"
	"regexp"
	"strings"
	"testing"
)

func TestAnEmptyValueIsRefusedOnlyWhereItWouldWidenAChange(t *testing.T) {
	if testing.Short() {
		t.Skip("slow: runs in make test-all")
	}
	defer http.DefaultClient.CloseIdleConnections()
	n := startTestNode(t, t.TempDir())
	n.must(t, "tail", "gemello.events", "--where", "", "--follow=false")
	n.must(t, "route", "apply", "all", "--endpoint", "events", "--condition", "")
	for _, args := range [][]string{
		{"job", "create-twin", "j", "--desired", `{"a":1}`, "--where", ""},
		{"device", "delete", "d", "--module", ""},
	} {
		if code, _, stderr := n.run(t, "", args...); code != exitUsage || !strings.Contains(stderr, "would limit nothing") {
			t.Errorf("%q: code %d, %s", args, code, stderr)
		}
	}
}

func TestARegistryPasswordWithoutAnAddressIsLimitedToTheAddressInTheTwin(t *testing.T) {
	if testing.Short() {
		t.Skip("slow: runs in make test-all")
	}
	defer http.DefaultClient.CloseIdleConnections()
	n := startTestNode(t, t.TempDir())
	n.must(t, "device", "create", "gw", "--edge")
	patch := func(account string, want int) (sealed string) {
		t.Helper()
		code, twin, stderr := n.run(t, "", "twin", "patch", "gw", "--module", "$edgeAgent", "--desired", `{"runtime":{"settings":{"registryCredentials":{"r":{`+account+`}}}}}`)
		if code != want {
			t.Fatalf("%s: code %d, %s", account, code, stderr)
		}
		return regexp.MustCompile(`"sealed:[^"]+"`).FindString(twin)
	}
	unused := patch(`"address":"","password":"p"`, exitDone)
	patch(`"address":"a.example","password":`+unused, exitFailed)
	patch(`"address":"a.example"`, exitDone)
	bound := patch(`"password":"p"`, exitDone)
	patch(`"address":"a.example","password":`+bound, exitDone)
	patch(`"address":"b.example","password":`+bound, exitFailed)
}
