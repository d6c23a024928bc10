package memory

import (
	"testing"

	"github.com/gemello/gemello/hub/config"
)

func TestASmallNodeLeavesRoomAboveTheCollectorsLimit(t *testing.T) {
	for totalMiB, want := range map[int64]int64{256: 214, 512: 428, 1024: 896} {
		if got := shareMemory(totalMiB<<20, &config.Config{}).ceiling() >> 20; got != want {
			t.Errorf("with %d MiB, the limit is %d MiB, want %d MiB", totalMiB, got, want)
		}
	}
}
