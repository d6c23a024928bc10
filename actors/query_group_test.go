package actors_test

import (
	"fmt"
	"slices"
	"testing"

	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/device/query"
	"github.com/gemello/gemello/hub/hubtest"
)

func TestTheDevicesOfAConditionAreTheSameWithAndWithoutAnIndex(t *testing.T) {
	skipSlow(t)
	h := newHarness(t)
	h.start()
	defer func() { h.stop() }()
	h.ready()
	const devices = 700
	h.puts(devices)
	compare := func(rare func(i int) bool) {
		t.Helper()
		for where, holds := range map[string]func(i int) bool{
			"tags.rare = true":                   rare,
			"tags.rare = false":                  func(i int) bool { return !rare(i) },
			"tags.rare IN [true, false]":         func(int) bool { return true },
			"tags.rare = false AND tags.n > 600": func(i int) bool { return !rare(i) && i > 600 },
		} {
			q, err := query.ParseCondition(where)
			if err != nil {
				t.Fatal(err)
			}
			var want []string
			for i := range devices {
				if holds(i) {
					want = append(want, fmt.Sprintf("d%05d", i))
				}
			}
			for _, limit := range []int{1000, 30} {
				var got []string
				for after, more := "", true; more; {
					page, err := h.node.IdentitiesWhere(t.Context(), q.Where, after, limit)
					if err != nil {
						t.Fatal(err)
					}
					for _, e := range page {
						got, after = append(got, e.Identity.DeviceID), e.Identity.DeviceID
					}
					more = len(page) == limit
				}
				if !slices.Equal(got, want) {
					t.Errorf("%s in pages of %d: %d devices, want %d", where, limit, len(got), len(want))
				}
			}
		}
	}
	isRare := func(i int) bool { return i%97 == 0 }
	compare(isRare)
	// These lists have scanned enough for an automatic index.
	probe, err := query.Parse("SELECT deviceId FROM devices WHERE tags.rare = true")
	if err != nil {
		t.Fatal(err)
	}
	hubtest.Eventually(t, "an index on the tag", func() bool {
		page, err := h.node.Query(t.Context(), probe, query.Cursor{}, 100)
		return err == nil && len(page.Plan.Access) == 1 && page.Plan.Access[0].By == query.ByIndex
	})
	compare(isRare)
	for i := 1; i < 200; i += 2 { // so that stored and recent index entries are mixed
		if _, err := h.node.PatchTwin(t.Context(), device.TwinChange{DeviceID: fmt.Sprintf("d%05d", i), Body: []byte(`{"tags":{"rare":true}}`)}); err != nil {
			t.Fatal(err)
		}
	}
	compare(func(i int) bool { return isRare(i) || i < 200 && i%2 == 1 })
}
