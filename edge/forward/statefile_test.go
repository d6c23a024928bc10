package forward

import (
	"encoding/hex"
	"encoding/json"
	"math"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/gemello/gemello/persistence/eventlog"
)

func TestBytesOfTheStateFiles(t *testing.T) {
	if got := hex.EncodeToString(encodeSlot(2, []byte("{}"))); got != "184cb0f4"+"01"+"0000000000000002"+"00000002"+"7b7d" {
		t.Errorf("a slot is %s", got)
	}
	s := state{Previous: 1, Delivered: 2, Dropped: map[string]int64{ReasonExpired: 3}, Batch: &pending{4, 5, 6, 7, 8, 9, map[int64]int64{60: 6}, 10, true}}
	s.Queues[0] = position{Topic: "ab", Next: 11, End: 12, Messages: 13, Bytes: 14}
	unset := int64(5)
	for want, v := range map[string]any{
		`{"queues":[{"topic":"ab","next":11,"end":12,"messages":13,"bytes":14}` + strings.Repeat(`,{"topic":"","next":0,"end":0,"messages":0,"bytes":0}`, 11) +
			`],"previous":1,"batch":{"id":4,"priority":5,"from":6,"to":7,"messages":8,"bytes":9,"expired":{"60":6},"correction":10,"copied":true},"delivered":2,"dropped":{"expired":3}}`: s,
		`{"stamp":1,"boot":"b","uptime":2,"unset":5,"jumps":[{"before":6,"by":7,"after":8,"unset":5}]}`: clockState{1, "b", 2, &unset, []jump{{6, 7, 8, &unset}}},
	} {
		if got, err := json.Marshal(v); err != nil || string(got) != want {
			t.Errorf("got %s, %v; want %s", got, err, want)
		}
	}
}

func TestTheLargestStatesFitIntoTheirFiles(t *testing.T) {
	big := int64(math.MinInt64)
	s := state{Batch: &pending{Expired: map[int64]int64{}}}
	for i := range s.Queues {
		s.Queues[i] = position{strings.Repeat("f", 32), big, big, big, big, eventlog.Mark{Offset: 1 << 62, Time: 1 << 62, Sum: 1 << 31}}
	}
	for i := range int64(maxExpiredTTLs) {
		s.Batch.Expired[math.MaxUint32-i] = big
	}
	var c Clock
	for range 2 * maxJumps {
		c.addJump(jump{big, big / 100, big, &big})
	}
	f, err := openStateFile(filepath.Join(t.TempDir(), "state"), new(any))
	check(t, err)
	check(t, f.save(&s))
	check(t, f.save(&c.state))
}

func TestATornWriteLeavesThePreviousState(t *testing.T) {
	path := filepath.Join(t.TempDir(), "state")
	var v struct{ N int }
	f, err := openStateFile(path, &v)
	check(t, err)
	for v.N = 1; v.N <= 3; v.N++ {
		check(t, f.save(&v))
	}
	data, err := os.ReadFile(path)
	check(t, err)
	for _, want := range []int{3, 2} {
		if _, err := openStateFile(path, &v); err != nil || v.N != want {
			t.Errorf("the state is %d, %v; want %d", v.N, err, want)
		}
		data[slotBytes+slotHeader]++
		check(t, os.WriteFile(path, data, 0o600))
	}
}
