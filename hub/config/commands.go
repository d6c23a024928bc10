package config

import (
	"strconv"
	"time"

	"github.com/gemello/gemello/device"
)

// CommandsConfig is about cloud-to-device messages. A change is for what is sent
// or delivered from then on.
type CommandsConfig struct {
	TTL           Duration `yaml:"ttl" usage:"default time to live of a cloud-to-device message that has no expiry time, from 1m to 48h"`
	MaxDeliveries int      `yaml:"max_deliveries" usage:"maximum number of delivery attempts for a cloud-to-device message, from 1 to 100"`
	Lock          Duration `yaml:"lock" usage:"how long a device has to complete, reject or abandon a cloud-to-device message before it is delivered again, from 5s to 5m"`
	FeedbackTTL   Duration `yaml:"feedback_ttl" usage:"how long delivery feedback is kept for a service to read, from 1m to 48h"`
}

func defaultCommands() CommandsConfig {
	return CommandsConfig{
		TTL: Duration(device.CommandTTL), MaxDeliveries: device.MaxDeliveries,
		Lock: Duration(device.CommandLock), FeedbackTTL: Duration(device.FeedbackTTL),
	}
}

func (c *CommandsConfig) Rules() device.CommandRules {
	return device.CommandRules{
		TTL: time.Duration(c.TTL), MaxDeliveries: c.MaxDeliveries,
		Lock: time.Duration(c.Lock), FeedbackTTL: time.Duration(c.FeedbackTTL),
	}
}

func (c *Config) validateCommands() error {
	k := &c.Commands
	rules := k.Rules()
	for _, x := range []struct {
		key, value, allowed string
		zero                bool
		only                device.CommandRules
	}{
		{"commands.ttl", k.TTL.String(), "a duration from 1m to 48h", rules.TTL == 0, device.CommandRules{TTL: rules.TTL}},
		{"commands.max_deliveries", strconv.Itoa(k.MaxDeliveries), "a number from 1 to 100", rules.MaxDeliveries == 0, device.CommandRules{MaxDeliveries: rules.MaxDeliveries}},
		{"commands.lock", k.Lock.String(), "a duration from 5s to 5m", rules.Lock == 0, device.CommandRules{Lock: rules.Lock}},
		{"commands.feedback_ttl", k.FeedbackTTL.String(), "a duration from 1m to 48h", rules.FeedbackTTL == 0, device.CommandRules{FeedbackTTL: rules.FeedbackTTL}},
	} {
		if x.zero || x.only.Validate() != nil {
			return c.Bad(x.key, x.value, x.allowed, "")
		}
	}
	return nil
}
