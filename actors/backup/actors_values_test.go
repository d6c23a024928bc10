package backup

import (
	"fmt"
	"maps"
	"math/rand/v2"
	"os"
	"testing"
)

func TestNewestAgreesWithAMapWithinItsLimit(t *testing.T) {
	for _, limit := range []int{1 << 20, 10_000, 1500} { // no files, one level of files, and two
		random := rand.New(rand.NewPCG(1, 2))
		n := &newestValues{dir: t.TempDir(), limit: limit}

		want := map[string]string{}
		for i := range 3000 {
			key := fmt.Sprint(random.IntN(450))
			want[key] = fmt.Sprint(i)
			if random.IntN(4) == 0 {
				delete(want, key)
			}
			if err := n.put([]byte(key), []byte(want[key])); err != nil || len(n.values)*entryOverhead > limit {
				t.Fatalf("limit %d: %d keys in memory: %v", limit, len(n.values), err)
			}
		}

		got := map[string]string{}
		err := n.each(func(key string, value []byte) error {
			got[key] += string(value) // shows a repeat
			return nil
		})
		if err != nil || !maps.Equal(got, want) {
			t.Errorf("limit %d: %v\n got %v\nwant %v", limit, err, got, want)
		}

		n.close()
		if left, _ := os.ReadDir(n.dir); len(left) > 0 {
			t.Errorf("limit %d: %d files are left", limit, len(left))
		}
	}
}
