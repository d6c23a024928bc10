package resourceapi

import (
	"errors"
	"net/http/httptest"
	"testing"

	"github.com/gemello/gemello/device"
)

func TestAnUnclearDryRunIsRefused(t *testing.T) {
	for _, query := range []string{"dryRun", "dryRun=1", "force=true&dryRun"} {
		if _, err := requestOf(httptest.NewRequest("PUT", "/?"+query, nil)); !errors.Is(err, device.ErrArgument) {
			t.Errorf("%s: %v", query, err)
		}
	}
}
