package logserver

import "testing"

func TestBuffersAreUsedAgainByClass(t *testing.T) {
	var b buffers
	for _, n := range []int{0, 1, 1 << minClass, 1<<minClass + 1, 1 << maxClass, 1<<maxClass + 1} {
		buf := b.get(n)
		if len(buf) != 0 || cap(buf) < n {
			t.Errorf("asked for %d, got %d of %d", n, len(buf), cap(buf))
		}
		b.put(buf)
		// A slice of a buffer is no buffer.
		b.put(buf[: 0 : cap(buf)/3])
		if again := b.get(n); cap(again) < n {
			t.Errorf("asked for %d again, got %d", n, cap(again))
		}
	}
}
