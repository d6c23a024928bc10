package campaignsim

import (
	"context"
	"encoding/json"
	"fmt"
	"math/rand/v2"
	"time"

	"github.com/gemello/gemello/bench/verify"
	"github.com/gemello/gemello/internal/pause"
)

const (
	// retryPause is the pause after a twin request has failed.
	retryPause = 100 * time.Millisecond
	// mostHesitation limits the time between an offer and the start of the installation.
	mostHesitation = 300 * time.Millisecond
)

// update is the property gemelloUpdate, in either section of a twin.
type update struct {
	ID      int64
	Version string
	Status  string
}

// properties are the parts of a twin or of a twin change that belong to campaigns.
type properties struct {
	Desired, Reported *struct{ GemelloUpdate *update }
}

// install behaves like a good device: it waits for an offer, reports "installing", and reports
// "succeeded" once it has received a permit.
func install(ctx context.Context, c *verify.TwinClient, permits <-chan struct{}, random *rand.Rand) {
	defer c.Close()
	offer := awaitOffer(ctx, c)
	if offer == nil || !pause.For(ctx, time.Duration(random.Int64N(int64(mostHesitation)))) {
		return
	}
	report(ctx, c, offer, "installing")
	select {
	case <-permits:
		report(ctx, c, offer, "succeeded")
	case <-ctx.Done():
	}
}

// awaitOffer returns the device's first offer, or nil if ctx ends before.
func awaitOffer(ctx context.Context, c *verify.TwinClient) *update {
	for pause.For(ctx, retryPause) {
		var twin properties
		body, err := c.Twin(ctx)
		if err != nil || json.Unmarshal(body, &twin) != nil {
			continue
		}
		if twin.Desired != nil && twin.Desired.GemelloUpdate != nil {
			return twin.Desired.GemelloUpdate
		}
		// The hub may lose a notification when the partition moves, so the device also polls.
		limited, cancel := context.WithTimeout(ctx, 3*time.Second)
		c.AwaitChange(limited)
		cancel()
	}
	return nil
}

// report repeats an answer until the hub confirms it, so the hub may get the answer more than once.
func report(ctx context.Context, c *verify.TwinClient, offer *update, status string) {
	patch := fmt.Appendf(nil, `{"gemelloUpdate":{"id":%d,"version":%q,"status":%q}}`, offer.ID, offer.Version, status)
	for c.Report(ctx, patch) != nil && pause.For(ctx, retryPause) {
	}
}
