package mqtt

import (
	"testing"
	"time"
)

func TestTheFirstDeviceOfALongIdleNodeStaysConnected(t *testing.T) {
	bothWays(t, func(t *testing.T) {
		f := start(t, Limits{})
		f.clock.advance(time.Hour)
		c, _ := f.connect(hello{keep: 60})
		f.link()
		c.Ping()
		waiting(f)
		f.s.sweep(false)
		c.Ping()
	})
}
