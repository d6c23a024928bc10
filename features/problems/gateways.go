package problems

import (
	"context"
	"encoding/json"
	"time"

	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/features/problems/causes"
)

// findOfflineGateways finds the gateways that explain silent sensors. A gateway may connect for each message, so it
// counts only if it has been silent for longer than such a sensor may be. After an error, the sensors keep their
// own problem.
func (s *service) findOfflineGateways(ctx context.Context, f *causes.Facts) {
	named, unnamed := f.Silent()
	if len(named) == 0 && unnamed == 0 {
		return
	}

	sensors, idle := s.sensorsBehindGateways(ctx), map[string]time.Duration{}
	for gateway := range sensors {
		// A shared login is no device.
		if e, err := s.p.Actors.Identity(ctx, device.Ref{Device: gateway}); err == nil && !e.Presence.Connected && !e.Presence.LastActivity.IsZero() {
			idle[gateway] = f.Now.Sub(e.Presence.LastActivity)
		}
	}
	if len(idle) == 0 {
		return
	}

	f.Fleet.Offline, f.Fleet.GatewayOf = map[string]int64{}, map[string]string{}
	for gateway, silence := range idle {
		if unnamed > 0 && silence >= unnamed {
			f.Fleet.Offline[gateway] = sensors[gateway]
		}
	}

	for id, patience := range named {
		sensor, err := s.p.Actors.Sensor(ctx, device.Ref{Device: id})
		if err == nil && sensor != nil && idle[sensor.Via] >= patience {
			f.Fleet.Offline[sensor.Via], f.Fleet.GatewayOf[id] = sensors[sensor.Via], sensor.Via
		}
	}
}

// sensorsBehindGateways counts the sensors of each gateway that has some. Only admins may read the sensor rules.
func (s *service) sensorsBehindGateways(ctx context.Context) map[string]int64 {
	var report struct {
		Rules []struct {
			Via     string
			Sensors int64
		}
	}
	answer, err := s.admin.Get(ctx, s.admin.OwnCall(ctx), nil, "mqtt", "sensors")
	if err != nil || json.Unmarshal(answer, &report) != nil {
		return nil
	}

	counts := map[string]int64{}
	for _, r := range report.Rules {
		if r.Sensors > 0 {
			counts[r.Via] += r.Sensors
		}
	}
	return counts
}
