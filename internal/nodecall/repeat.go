package nodecall

import (
	"context"
	"time"

	"github.com/gemello/gemello/internal/pause"
)

// firstPause is short, because a leader that is starting usually answers within moments.
const firstPause = 25 * time.Millisecond

// Repeat calls attempt until it is done or ctx ends, with pauses that grow up to maxPause. An attempt whose
// answer was lost may have taken effect, so the request must be harmless to repeat.
func Repeat(ctx context.Context, maxPause time.Duration, attempt func() (done bool)) {
	retry := pause.Backoff{First: firstPause, Max: maxPause}
	for !attempt() {
		if !retry.Wait(ctx) {
			return
		}
	}
}
