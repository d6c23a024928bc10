package children

import (
	"time"

	"github.com/gemello/gemello/internal/pause"
)

const (
	firstRetry = 250 * time.Millisecond
	lastRetry  = time.Minute
)

// newBackoff returns the delays between the attempts of a request to the hub.
func newBackoff() pause.Backoff { return pause.Backoff{First: firstRetry, Max: lastRetry} }
