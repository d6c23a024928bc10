package scale

import (
	"context"
	"encoding/json"
	"fmt"
	"net/http"
	"strconv"
	"strings"

	"golang.org/x/sync/errgroup"
)

const (
	idPrefix = "bench-scale-"
	// Device numbers are scrambled, because a real fleet does not connect and send in the order of
	// its IDs, and that order would flatter the hub's caches. The two factors are inverses modulo 2³².
	scramble, unscramble = 0x9e3779b1, 0x0e8b2f51
)

func deviceID(device int) string { return fmt.Sprintf("%s%08x", idPrefix, uint32(device)*scramble) }

// deviceNumber is the inverse of deviceID. It reports whether the ID is in a fleet of that size.
func deviceNumber(id string, devices int) (int, bool) {
	digits, ok := strings.CutPrefix(id, idPrefix)
	n, err := strconv.ParseUint(digits, 16, 32)
	device := uint32(n) * unscramble
	return int(device), ok && err == nil && device < uint32(devices)
}

// importDevices creates the devices with keys and small twins.
func (r *run) importDevices(ctx context.Context) error {
	const chunk = 5000
	mode := "create"
	if r.Running != nil {
		mode = "createOrUpdate" // an earlier run may have left its devices
	}
	g, importing := errgroup.WithContext(ctx)
	g.SetLimit(4)
	for first := 0; first < r.Devices && importing.Err() == nil; first += chunk {
		g.Go(func() error {
			var lines []byte
			for device := first; device < min(first+chunk, r.Devices); device++ {
				lines = fmt.Appendf(lines, `{"id":%q,"importMode":%q,"authentication":{"type":"sas","symmetricKey":{}},"tags":{"site":"site-%d"},`+
					`"properties":{"desired":{"revision":0}}}`+"\n", deviceID(device), mode, device%100)
			}
			var result struct {
				Failed  int
				Refused json.RawMessage
			}
			if _, err := r.nodes[0].call(importing, http.MethodPost, "/import", nil, lines, &result); err != nil {
				return err
			}
			if result.Failed > 0 {
				return fmt.Errorf("%d devices were not imported: %.300s", result.Failed, result.Refused)
			}
			return nil
		})
	}
	if err := g.Wait(); err != nil {
		return err
	}
	return r.catchUp(ctx)
}
