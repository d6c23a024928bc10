package config

import (
	"fmt"
	"strings"

	"github.com/gemello/gemello/device/throttle"
)

// ThrottleConfig limits how much the hub takes of each kind of operation, and
// how much of that one device may use.
type ThrottleConfig struct {
	Preset         string `yaml:"preset" usage:"apply the rate limits of an Azure IoT Hub tier: s1, s2 or s3; the other throttle keys override single limits; if empty, no preset applies"`
	Units          int    `yaml:"units" usage:"number of Azure IoT Hub units that throttle.preset is calculated for"`
	Registry       string `yaml:"registry" usage:"hub-wide rate limit for identity registry operations, such as 100/min, 50/s or off"`
	Connections    string `yaml:"connections" usage:"hub-wide rate limit for new device connections"`
	D2C            string `yaml:"d2c" usage:"hub-wide rate limit for device-to-cloud messages"`
	C2D            string `yaml:"c2d" usage:"hub-wide rate limit for sending cloud-to-device messages"`
	C2DReceive     string `yaml:"c2d_receive" usage:"hub-wide rate limit for HTTPS requests that poll for cloud-to-device messages"`
	Methods        string `yaml:"methods" usage:"hub-wide rate limit for direct method calls; a call counts once per 4 KiB of payload, rounded up"`
	Queries        string `yaml:"queries" usage:"hub-wide rate limit for device queries"`
	TwinReads      string `yaml:"twin_reads" usage:"hub-wide rate limit for device twin reads"`
	TwinUpdates    string `yaml:"twin_updates" usage:"hub-wide rate limit for device twin updates"`
	Jobs           string `yaml:"jobs" usage:"hub-wide rate limit for job operations"`
	Configurations string `yaml:"configurations" usage:"hub-wide rate limit for operations on automatic device configurations"`
	Registrations  string `yaml:"registrations" usage:"hub-wide rate limit for the requests of devices to the provisioning service; a registration takes one request and at least one poll"`

	DeviceMessages    string `yaml:"device_messages" usage:"rate limit for the messages of each device connection"`
	DeviceRequests    string `yaml:"device_requests" usage:"rate limit for the twin requests of each device connection"`
	DeviceConnections string `yaml:"device_connections" usage:"rate limit for new connections by each device"`
	DevicePolls       string `yaml:"device_polls" usage:"rate limit for each device's HTTPS polls that find no cloud-to-device message; faster polls are delayed"`

	DeviceRegistrations string `yaml:"device_registrations" usage:"rate limit for how often each device may register; its polls do not count"`

	DeviceCompressedValues string `yaml:"device_compressed_values" usage:"rate limit for the values, such as JSON members or CSV cells, that each device sends in compressed messages"`
}

// DefaultThrottle lets one device do much, and the hub everything.
func DefaultThrottle() ThrottleConfig {
	return ThrottleConfig{
		Units: 1, DeviceMessages: "2500/s", DeviceRequests: "5000/s", DeviceConnections: "120/min", DevicePolls: "5/s", DeviceRegistrations: "300/min",
		DeviceCompressedValues: "250000/s",
	}
}

// Rates are the preset's with those of the configuration in their place.
func (c *ThrottleConfig) Rates() (throttle.Rates, error) {
	rates, err := throttle.Preset(c.Preset, c.Units)
	if err != nil {
		return nil, err
	}
	for class, text := range map[throttle.Class]string{
		throttle.Registry: c.Registry, throttle.Connections: c.Connections, throttle.D2C: c.D2C, throttle.C2D: c.C2D,
		throttle.C2DReceive: c.C2DReceive, throttle.Methods: c.Methods, throttle.Queries: c.Queries, throttle.TwinReads: c.TwinReads,
		throttle.TwinUpdates: c.TwinUpdates, throttle.Jobs: c.Jobs, throttle.Configurations: c.Configurations, throttle.Registrations: c.Registrations,
	} {
		if text == "" {
			continue
		}
		r, err := throttle.ParseRate(text)
		if err != nil {
			return nil, fmt.Errorf("%s: %w", class, err)
		}
		if rates[class] = r; r.N == 0 {
			delete(rates, class)
		}
	}
	return rates, nil
}

func (c *Config) validateThrottle() error {
	t := &c.Throttle
	if err := c.upTo("throttle.units", t.Units, throttle.MaxUnits); err != nil {
		return err
	}
	if _, err := throttle.Preset(t.Preset, t.Units); err != nil {
		return c.Bad("throttle.preset", t.Preset, "s1, s2, s3 or an empty string", "")
	}
	for _, k := range Keys(c) {
		name, ok := strings.CutPrefix(k.Path, "throttle.")
		if !ok || name == "preset" || name == "units" || k.Value.String() == "" {
			continue
		}
		if _, err := throttle.ParseRate(k.Value.String()); err != nil {
			return c.Bad(k.Path, k.Value.String(), "a rate such as 100/min or 50/s, or off", "")
		}
	}
	return nil
}
