package dashboardapi

import (
	"encoding/json"
	"strings"
	"testing"
	"time"

	"github.com/gemello/gemello/api/apitest"
	"github.com/gemello/gemello/internal/jsonscan"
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
