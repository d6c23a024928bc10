package config

import (
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/gemello/gemello/internal/allow"
)

// EdgeConfig holds the settings of an edge gateway. A hub ignores them.
type EdgeConfig struct {
	Connection    string   `yaml:"connection" usage:"file that contains the connection string of the gateway's edge device"`
	HubCA         string   `yaml:"hub_ca" usage:"PEM file with the CA certificates that verify the hub; if empty, the system's CAs are used"`
	KeepAlive     Duration `yaml:"keep_alive" usage:"interval of heartbeats on the link to the hub, from 1s to 2m; a silent link is replaced after about twice this time, and attempts to reconnect are at most 1.5 times this far apart"`
	StoreBytes    Size     `yaml:"store_bytes" usage:"maximum size of the messages that wait for the hub; beyond it, the oldest messages of the lowest priority are dropped"`
	FirmwareBytes Size     `yaml:"firmware_bytes" usage:"maximum size of the update images that the gateway keeps for its children; an image that does not fit is fetched from the hub for each download"`
	Allow         []string `yaml:"allow" usage:"container options that deployments may use although they give access to this machine: privileged, binds, volumes, devices, capabilities, host-network, host-namespaces, other-options, or a single item such as devices:/dev/ttyUSB0; gateway-certificate:MODULE lets a module get a certificate for the gateway's names"`
	Programs      string   `yaml:"programs" usage:"directory with the programs that deployments may run as process modules; if empty, no process module can run"`
	Engine        string   `yaml:"engine" usage:"path of the socket of Docker or Podman; if empty, the usual paths are tried"`
}

// DefaultGateway returns the default configuration of an edge gateway: a small node without a Kafka
// port. Waiting messages are kept in other topics than the device log, so the device log is short.
func DefaultGateway() *Config {
	c := Default()
	c.Log.Listen, c.Log.Partitions, c.Log.Retention = nil, 1, Duration(minRetention)
	c.Limits.TotalMemory, c.Limits.Memory = 256<<20, 32<<20
	c.Limits.Connections, c.Limits.Handshakes, c.Limits.HTTPConnections = 2000, 200, 500
	return c
}

// hubOnlyKeys are the keys and key prefixes that have no meaning on a gateway.
var hubOnlyKeys = []string{
	"latest_values", "dashboards", "map.", "cluster.", "log.kafka", "log.tls.", "log.sasl.", "log.replication", "log.min_insync", "log.partitions",
	"files.", "updates.signers", "updates.poll", "archive.", "history.", "commands.", "routing.", "routes", "enrichments", "webhooks", "bridges",
	"oidc.", "alarms", "mqtt.broker", "mqtt.max_message", "mqtt.retention", "mqtt.retained_memory", "mqtt.session_memory",
}

// IsHubOnly reports whether a key has no meaning on a gateway.
func IsHubOnly(key string) bool {
	if key == "routing.private_webhooks" { // a gateway's sinks need this key to reach the servers of the site
		return false
	}
	return slices.ContainsFunc(hubOnlyKeys, func(prefix string) bool { return strings.HasPrefix(key, prefix) })
}

// IsGatewayOnly reports whether a key has no meaning on a hub.
func IsGatewayOnly(key string) bool { return strings.HasPrefix(key, "edge.") }

// ValidateGateway checks what a gateway requires beyond [Config.Validate]. A key of a hub is accepted
// with its default value, so that the output of --print-config can be used as a file.
func (c *Config) ValidateGateway() error {
	if c.Edge.Connection == "" {
		return Usagef("--connection is required; on the hub, run 'gemello device create ID --edge' and save the output of 'gemello connection-string --device ID' in a file")
	}
	for i := range c.Pipelines {
		if d := &c.Pipelines[i]; d.Repair != 0 {
			return Usagef("pipeline %q: the setting repair cannot be used on an edge gateway, which keeps no history; remove the setting, or run the pipeline on the hub", d.Name)
		}
	}
	values, defaults := leafTexts(c), leafTexts(DefaultGateway())
	lists := map[string]int{"routes": len(c.Routes), "enrichments": len(c.Enrichments), "webhooks": len(c.Webhooks), "bridges": len(c.Bridges), "alarms": len(c.Alarms), "oidc.roles": len(c.OIDC.Roles)}
	for _, key := range slices.Sorted(maps.Keys(c.Origin)) {
		if IsHubOnly(key) && (values[key] != defaults[key] || lists[key] > 0) {
			return Usagef("%s: %s cannot be used on an edge gateway, which is a single node that takes its routes from the deployment; remove the setting", c.Origin[key], key)
		}
	}
	return nil
}

func leafTexts(c *Config) map[string]string {
	texts := make(map[string]string)
	for _, k := range Keys(c) {
		texts[k.Path] = LeafText(k.Value)
	}
	return texts
}

func (c *Config) validateEdge() error {
	if c.Edge.StoreBytes < minEdgeStore {
		return c.Bad("edge.store_bytes", c.Edge.StoreBytes.String(), "a size of at least 64KiB", "")
	}
	if d := time.Duration(c.Edge.KeepAlive); d < time.Second || d > 2*time.Minute {
		return c.Bad("edge.keep_alive", c.Edge.KeepAlive.String(), "a duration from 1s to 2m", "")
	}
	for _, value := range c.Edge.Allow {
		if err := allow.Check(value); err != nil {
			return &Error{Origin: c.Origin["edge.allow"], Key: "edge.allow", Value: value, Reason: err.Error()}
		}
	}
	if socket := strings.TrimPrefix(c.Edge.Engine, "unix://"); strings.Contains(socket, "://") {
		return c.Bad("edge.engine", c.Edge.Engine, "the path of a Unix socket, such as /run/docker.sock", "")
	}
	return nil
}

const minEdgeStore = 64 << 10
