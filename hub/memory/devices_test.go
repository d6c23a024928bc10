package memory

import (
	"strings"
	"testing"
	"time"

	"github.com/gemello/gemello/actors"
	"github.com/gemello/gemello/actors/deviceactor"
	"github.com/gemello/gemello/hub/config"
)

func TestTheDeviceLimitFollowsTheBudget(t *testing.T) {
	for total, want := range map[int64]int{128 << 20: 22_528, 512 << 20: 90_112, 24 << 30: 4_849_664} {
		g := &Guard{Shares: shareMemory(total, config.Default())}
		if o := g.Cores(actors.Options{}); o.DeviceLimit(0) != want || o.MaxActors != 2*want {
			t.Errorf("%s hold %d devices and %d actors, want %d and twice as many", megabytes(total), o.DeviceLimit(0), o.MaxActors, want)
		}
	}
}

func TestAFleetStopsGrowingWhenMemoryFillsUp(t *testing.T) {
	g := &Guard{Shares: shareMemory(512<<20, config.Default())}
	full := g.Shares.fullAbove() + 1
	for _, step := range []struct {
		rule            string
		used            int64
		connected, want int
	}{
		{"the limit drops to the size of the fleet", full, 20_000, 20_000},
		{"a device that leaves frees a place", full, 19_999, 20_000},
		{"free memory restores the limit", full - 1, 19_999, 90_112},
		{"pipelines do not lock out a small fleet", full, 10, 2048},
	} {
		g.noteFull(step.used)
		if got := g.DeviceLimit(step.connected); got != step.want {
			t.Errorf("%s: the limit is %d, want %d", step.rule, got, step.want)
		}
	}
}

func TestHealthNamesTheDeviceLimit(t *testing.T) {
	g := &Guard{Shares: shareMemory(512<<20, config.Default())}
	now := time.Unix(1000, 0)
	load := deviceactor.DeviceLoad{Connected: 9, Limit: 10, LastRefusal: now}
	if c := g.DeviceComponents(load, now); len(c) != 1 || !strings.Contains(c[0].Cause, "512 MiB") || c[0].Critical {
		t.Errorf("after a refusal: %+v", c)
	}
	if c := g.DeviceComponents(load, now.Add(time.Hour)); len(c) != 0 {
		t.Errorf("an hour later: %+v", c)
	}
}

func TestOnlyALargeFleetOnAnOverfullNodeIsRefusedLinks(t *testing.T) {
	g := &Guard{Shares: shareMemory(512<<20, config.Default())}
	over := g.Shares.overfullAbove() + 1
	for _, tt := range []struct {
		used      int64
		connected int
		refused   bool
	}{{over, 20_000, true}, {over - 1, 20_000, false}, {over, 10, false}} {
		g.noteFull(tt.used)
		if err := g.AdmitLink(func() deviceactor.DeviceLoad { return deviceactor.DeviceLoad{Connected: tt.connected} }); (err != nil) != tt.refused {
			t.Errorf("%+v: %v", tt, err)
		}
	}
}
