package memory

import (
	"testing"
)

func TestMemoryLimitFollowsWhatIsInUse(t *testing.T) {
	const mb = 1 << 20
	for _, c := range []struct{ least, live, want int64 }{
		{256 * mb, 0, 256 * mb},
		{256 * mb, 170 * mb, 256 * mb},
		{256 * mb, 200 * mb, 304 * mb},
		{256 * mb, 201 * mb, 304 * mb},
		{256 * mb, 1000 * mb, 1696 * mb},
	} {
		if got := memoryLimit(c.least, c.live, 0); got != c.want {
			t.Errorf("memoryLimit(%d, %d) = %d MiB, want %d", c.least/mb, c.live/mb, got/mb, c.want/mb)
		}
	}
}

func TestAFragmentedHeapKeepsRoomForGarbage(t *testing.T) {
	for _, c := range []struct{ live, overhead, want int64 }{ // in MiB
		{100, 96, 320}, {192, 96, 384}, {1920, 200, 3296}, {1920, 800, 3360},
	} {
		if got := memoryLimit(320<<20, c.live<<20, c.overhead<<20) >> 20; got != c.want {
			t.Errorf("with %d MiB in use and %d MiB of overhead, the limit is %d MiB, want %d", c.live, c.overhead, got, c.want)
		}
	}
}
