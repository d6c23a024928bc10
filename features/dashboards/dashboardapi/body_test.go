package dashboardapi

import (
	"context"
	"encoding/json"
	"net/http/httptest"
	"strings"
	"testing"
	"time"

	"github.com/gemello/gemello/api/apitest"
	"github.com/gemello/gemello/api/rest"
	"github.com/gemello/gemello/internal/jsonscan"
	"github.com/gemello/gemello/internal/share"
)

func TestLongListsAreRefusedBeforeTheyAreDecoded(t *testing.T) {
	b := newBench(t, time.Minute)
	for _, item := range []string{"{},", "0,"} {
		dashboard := `{"title":"\"","panels":[` + strings.Repeat(item, 80_000) + `{}],"panels":[]}`
		apitest.Expect(t, b.Call("PUT", "/api/v1/dashboards/d", dashboard), 400, "list items")
		apitest.Expect(t, b.Call("POST", "/api/v1/dashboard-preview", `{"dashboard":`+dashboard+`}`), 400, "list items")
	}
}

func FuzzCountItemsIgnoresStrings(f *testing.F) {
	f.Add(`a,"[{\`)
	f.Fuzz(func(t *testing.T, text string) {
		encoded, err := json.Marshal(map[string][]string{text: {text, text}})
		if n, _ := jsonscan.Measure(encoded); err != nil || n != 3 {
			t.Errorf("%s has %d items, %v", encoded, n, err)
		}
	})
}

func TestOneUsersCheckDoesNotDelayOthers(t *testing.T) {
	h := newHandler(Options{})
	ctx, cancel := context.WithCancel(t.Context())
	cancel() // a request that would have to wait fails
	check := func(who share.Holder, meanwhile func() error) error {
		c := &rest.Call{W: httptest.NewRecorder(), R: httptest.NewRequestWithContext(ctx, "POST", "/", strings.NewReader("{}"))}
		return h.decodeDashboard(share.NewContext(ctx, who), c, new(any), meanwhile)
	}
	nothing := func() error { return nil }
	err := check(share.User("a"), func() error {
		if check(share.User("a"), nothing) == nil {
			t.Error("one user runs two checks at once")
		}
		return check(share.User("b"), func() error { return check(share.Admin("c"), nothing) })
	})
	if err != nil {
		t.Error(err)
	}
}

func TestThePanelsOfADashboardShareOneLimitForPatterns(t *testing.T) {
	b := newBench(t, time.Minute)
	panel := `{"kind":"table","sql":"SELECT REGEXMATCH(s, '` + strings.Repeat(`\\pZ`, 600) + `') AS m FROM devices"}`
	dashboard := `{"panels":[` + panel + "," + panel + `]}`
	apitest.Expect(t, b.Call("PUT", "/api/v1/dashboards/d", dashboard), 400, "Unicode classes")
	apitest.Expect(t, b.Call("POST", "/api/v1/dashboard-preview", `{"dashboard":`+dashboard+`}`), 400, "Unicode classes")
}
