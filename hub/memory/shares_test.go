package memory

import (
	"math/rand/v2"
	"reflect"
	"strings"
	"testing"

	"github.com/gemello/gemello/hub/config"
)

func TestSharesAddUpToTheBudget(t *testing.T) {
	r := rand.New(rand.NewPCG(1, 2))
	for i := range 10_000 {
		total := int64(config.LeastMemory) + r.Int64N(1<<(28+i%14))
		c := config.Default()
		c.MQTT.Broker = i%3 == 0
		s := shareMemory(total, c)
		var sum int64
		v := reflect.ValueOf(s)
		for f := range v.NumField() {
			n := v.Field(f).Int()
			if unused := !c.MQTT.Broker && strings.HasPrefix(v.Type().Field(f).Name, "MQTT"); n < 0 || (n == 0) != unused {
				t.Fatalf("of %d: %s has %d", total, v.Type().Field(f).Name, n)
			}
			if v.Type().Field(f).Name != "Total" {
				sum += n
			}
		}
		if sum != total {
			t.Fatalf("shares of %d add up to %d: %+v", total, sum, s)
		}
		if s.Windows > int64(c.Limits.WindowMemory) || s.Appends > int64(c.Limits.AppendBytes) {
			t.Fatalf("of %d: %+v exceeds what is configured", total, s)
		}
		if err := s.fits(); err != nil {
			t.Fatalf("of %d: %v", total, err)
		}
	}
}

func TestSharesLeaveWhatAUserHasSet(t *testing.T) {
	c := config.Default()
	c.Limits.WindowMemory, c.Origin = 400<<20, map[string]string{"limits.window_memory": "--limits.window_memory"}
	s := shareMemory(1<<30, c)
	if s.Windows != 400<<20 {
		t.Errorf("windows have %d", s.Windows)
	}
	if err := s.fits(); err == nil || !strings.Contains(err.Error(), "limits.window_memory") {
		t.Errorf("400 MiB of windows in 1 GiB: %v", err)
	}
	c = config.Default()
	c.MQTT.Broker, c.MQTT.RetainedMemory = true, 400<<20
	if err := shareMemory(1<<30, c).fits(); err == nil || !strings.Contains(err.Error(), "mqtt.retained_memory") {
		t.Errorf("400 MiB of retained messages in 1 GiB: %v", err)
	}
	if err := shareMemory(64<<20, config.Default()).fits(); err == nil || !strings.Contains(err.Error(), "64 MiB") {
		t.Errorf("a node in 64 MiB: %v", err)
	}
}
