package nodetime

import (
	"context"
	"fmt"
	"os"
	"strings"
	"sync/atomic"
	"time"
)

// fileEvery is how often a file is read that sets a clock.
const fileEvery = 20 * time.Millisecond

// FromFile returns a wall clock that is off by what a file says, a duration such as
// 8h or -90s, and follows the file until ctx ends. It lets a trial set the clock of
// one process and no other; the monotonic clock goes on. A file that is missing,
// empty or half-written changes nothing.
func FromFile(ctx context.Context, name string) (now func() time.Time, err error) {
	var by atomic.Int64
	read := func() error {
		b, err := os.ReadFile(name)
		text := strings.TrimSpace(string(b))
		if os.IsNotExist(err) || err == nil && text == "" {
			return nil
		}
		if err != nil {
			return err
		}
		d, err := time.ParseDuration(text)
		if err != nil {
			return fmt.Errorf("%s: %q is not a duration such as 8h or -90s", name, text)
		}
		by.Store(int64(d))
		return nil
	}
	if err := read(); err != nil {
		return nil, err
	}
	go func() {
		t := time.NewTicker(fileEvery)
		defer t.Stop()
		for {
			select {
			case <-ctx.Done():
				return
			case <-t.C:
				_ = read() // the next look may be better
			}
		}
	}()
	return func() time.Time { return Set(time.Now(), time.Duration(by.Load())) }, nil
}
