package config

import (
	"errors"
	"io/fs"
	"net"
	"os"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/gemello/gemello/device/ipfilter"
	"github.com/gemello/gemello/internal/textfile"
)

// Bounds of settings, with their reasons.
const (
	// MaxPartitions bounds log.partitions: each is a core with a store, a transaction and a timer.
	MaxPartitions = 1024
	// maxCommitInterval: an owner that hasn't committed for longer is taken for
	// dead by the others.
	maxCommitInterval = 2 * time.Second
	minCommitInterval = 10 * time.Millisecond
	minRetention      = time.Hour
	minBytes          = 1 << 20
	// MaxTransaction is how long the log knows an unused transactional id.
	MaxTransaction = 7 * 24 * time.Hour
)

// Validate returns an error for the first key that is wrong. It leaves the alarm rules to
// [Config.ValidateAlarms].
func (c *Config) Validate() error {
	for _, check := range []func() error{
		c.validateNames, c.validateNode, c.validateLog, c.validateListeners, c.validateMQTT, c.validateTLS,
		c.validateSecrets, c.validateOIDC, c.validateCluster, c.validateLimits, c.validateCommands, c.validateFiles, c.validateUpdates, c.validateHistory, c.validateBackup, c.validateThrottle, c.validateIPFilter, c.ValidatePipelines, c.validateQueries, c.validateBridges, c.validateRouting, c.validateSinks, c.validateMap, c.validateEdge,
	} {
		if err := check(); err != nil {
			return err
		}
	}
	return nil
}

func (c *Config) validateNames() error {
	if len(c.Hostnames) == 0 {
		return c.Bad("hostnames", "", "at least one host name or IP address", "")
	}
	for i, h := range c.Hostnames {
		if !validHostname(h) {
			return c.Bad("hostnames", h, "a host name or IP address without a scheme or port", "")
		}
		if slices.Contains(c.Hostnames[:i], h) {
			return c.unusable("hostnames", h, "the name is listed twice", "remove one of the entries")
		}
	}
	// Topic names are the prefix and up to 15 bytes more; Kafka allows 249.
	if !hubPattern.MatchString(c.Hub) {
		return c.Bad("hub", c.Hub, "a name of 1 to 64 characters (a-z, 0-9, '-', '_' or '.') that starts with a letter or digit", "")
	}
	if strings.TrimSpace(c.Data) == "" {
		return c.Bad("data", c.Data, "the path of a directory", "")
	}
	return nil
}

var (
	hubPattern    = regexp.MustCompile(`^[a-z0-9][a-z0-9._-]{0,63}$`)
	bridgePattern = regexp.MustCompile(`^[A-Za-z0-9_.-]{1,64}$`)
)

func (c *Config) validateLog() error {
	const embeddedOnly = "this key only applies to the embedded log, but log.kafka is set"
	l := &c.Log
	for _, seed := range l.Kafka {
		if host, port, err := net.SplitHostPort(seed); err != nil || host == "" || !validPort(port, 1) {
			return c.Bad("log.kafka", seed, "a broker address as HOST:PORT", "")
		}
	}
	if len(l.Kafka) == 0 {
		if err := c.LogAddresses().Check(); err != nil {
			err.Origin = c.Origin[err.Key]
			return err
		}
	} else if len(l.Advertise) > 0 {
		return c.unusable("log.advertise", l.Advertise.String(), embeddedOnly, "remove one of the two keys")
	}
	if err := c.validateLogTLS(); err != nil {
		return err
	}
	if l.AuthFile != "" {
		if len(l.Kafka) > 0 {
			return c.unusable("log.auth_file", l.AuthFile, embeddedOnly, "remove one of the two keys")
		}
		if err := c.readable("log.auth_file", l.AuthFile); err != nil {
			return err
		}
	}
	if err := c.upTo("log.partitions", l.Partitions, MaxPartitions); err != nil {
		return err
	}
	if l.Replication < 0 || l.Replication > 32 {
		return c.Bad("log.replication", strconv.Itoa(l.Replication), "a number from 1 to 32, or 0 for the default of the Kafka cluster", "")
	}
	if l.MinInsync < 0 || l.Replication > 0 && l.MinInsync > l.Replication {
		return c.Bad("log.min_insync", strconv.Itoa(l.MinInsync), "a number from 1 to log.replication, or 0 for the default of the Kafka cluster", "")
	}
	if l.Compression != CompressionLZ4 && l.Compression != compressionNone {
		return c.Bad("log.compression", l.Compression, "lz4 or none", "")
	}
	if d := time.Duration(l.Retention); d < minRetention {
		return c.Bad("log.retention", l.Retention.String(), "a duration of at least 1h, because a node replays recent records when it recovers", "")
	}
	if l.RetentionBytes < minBytes {
		return c.Bad("log.retention_bytes", l.RetentionBytes.String(), "a size of at least 1MiB", "")
	}
	if d := time.Duration(l.SyncWait); d < 0 || d > time.Second {
		return c.Bad("log.sync_wait", l.SyncWait.String(), "a duration of at most 1s, or 0 to turn the wait off", "")
	}
	if d := time.Duration(l.MaxTransaction); d < time.Second || d > MaxTransaction {
		return c.Bad("log.max_transaction", l.MaxTransaction.String(), "a duration from 1s to "+Duration(MaxTransaction).String(), "")
	}
	return c.validateKafkaSecurity()
}

func (c *Config) validateKafkaSecurity() error {
	t := &c.Log.TLS
	for _, f := range []struct{ key, file string }{{"log.tls.ca", t.CA}, {"log.tls.cert", t.Cert}, {"log.tls.key", t.Key}} {
		if f.file == "" {
			continue
		}
		if !t.Enabled {
			return c.unusable(f.key, f.file, "TLS for Kafka connections is disabled", "set log.tls.enabled to true")
		}
		if err := c.readable(f.key, f.file); err != nil {
			return err
		}
	}
	if err := c.certWithKey("log.tls", t.Cert, t.Key); err != nil {
		return err
	}
	return c.validateSASL()
}

func (c *Config) validateTLS() error {
	t := &c.TLS
	if err := c.certWithKey("tls", t.Cert, t.Key); err != nil {
		return err
	}
	if t.CA != "" && t.Cert == "" {
		return c.unusable("tls.ca", t.CA, "this key requires tls.cert and tls.key", "set both, or remove tls.ca")
	}
	for _, f := range []struct{ key, file string }{{"tls.cert", t.Cert}, {"tls.key", t.Key}, {"tls.ca", t.CA}, {"tls.device_ca", t.DeviceCA}, {"tls.device_revoked", t.DeviceRevoked}} {
		if err := c.readable(f.key, f.file); err != nil {
			return err
		}
	}
	if t.CA != "" {
		if _, err := textfile.LoadPool(t.CA); err != nil {
			return c.unusable("tls.ca", t.CA, err.Error(), "the file must contain certificates in PEM format")
		}
	}
	if _, _, _, err := ReadDeviceCAs(t.DeviceCA, nil); err != nil {
		return c.unusable("tls.device_ca", t.DeviceCA, err.Error(), "the file must contain CA certificates in PEM format")
	}
	if _, _, _, err := ReadRevoked(t.DeviceRevoked, nil); err != nil {
		return c.unusable("tls.device_revoked", t.DeviceRevoked, err.Error(), "the file must contain one certificate fingerprint per line")
	}
	return nil
}

func (c *Config) validateSecrets() error {
	if err := c.readable("secrets.key_file", c.Secrets.KeyFile); err != nil {
		return err
	}
	if c.Secrets.Key != "" {
		if _, err := ParseHubKey([]byte(c.Secrets.Key)); err != nil {
			return c.Bad("secrets.key", "***", err.Error(), "")
		}
	}
	return nil
}

func (c *Config) validateLimits() error {
	if d := time.Duration(c.Commit.Interval); d < minCommitInterval || d > maxCommitInterval {
		return c.Bad("commit.interval", c.Commit.Interval.String(), "a duration from 10ms to 2s", "")
	}
	for _, n := range []struct {
		key   string
		value int
	}{{"limits.connections", c.Limits.Connections}, {"limits.handshakes", c.Limits.Handshakes}, {"limits.http_connections", c.Limits.HTTPConnections}} {
		if n.value < 1 {
			return c.Bad(n.key, strconv.Itoa(n.value), "a number of at least 1", "")
		}
	}
	for _, n := range []struct {
		key   string
		value Size
	}{{"limits.append_bytes", c.Limits.AppendBytes}, {"limits.memory", c.Limits.Memory}, {"limits.window_memory", c.Limits.WindowMemory}} {
		if n.value < minBytes {
			return c.Bad(n.key, n.value.String(), "a size of at least 1MiB", "")
		}
	}
	if n := c.Limits.TotalMemory; n != 0 && n < LeastMemory {
		return c.Bad("limits.total_memory", n.String(), "a size of at least 128MiB, or 0 to use the available memory", "")
	}
	if !slices.Contains([]string{"debug", "info", "warn", "error"}, c.Logging.Level) {
		return c.Bad("logging.level", c.Logging.Level, "debug, info, warn or error", "")
	}
	if c.Logging.Format != "text" && c.Logging.Format != "json" {
		return c.Bad("logging.format", c.Logging.Format, "text or json", "")
	}
	return nil
}

func (c *Config) validateIPFilter() error {
	for _, text := range c.IPFilter {
		if _, err := ipfilter.ParseRule(text); err != nil {
			return c.Bad("ip_filter", text, "a rule of the form 'accept|reject CIDR [devices|service]', such as 'accept 10.0.0.0/8'", "")
		}
	}
	if len(c.IPFilter) > ipfilter.MaxRules {
		return c.Bad("ip_filter", strconv.Itoa(len(c.IPFilter))+" rules", "at most "+strconv.Itoa(ipfilter.MaxRules)+" rules", "")
	}
	return nil
}

// upTo checks a number that begins with 1.
func (c *Config) upTo(key string, n, most int) error {
	if n < 1 || n > most {
		return c.Bad(key, strconv.Itoa(n), "a number from 1 to "+strconv.Itoa(most), "")
	}
	return nil
}

// certWithKey checks that a section names a certificate together with its key.
func (c *Config) certWithKey(section, cert, key string) error {
	remedy := "set both " + section + ".cert and " + section + ".key, or neither"
	switch {
	case cert != "" && key == "":
		return c.unusable(section+".cert", cert, "the certificate has no private key", remedy)
	case cert == "" && key != "":
		return c.unusable(section+".key", key, "the private key has no certificate", remedy)
	}
	return nil
}

// readable checks that a file, if one is named, can be read now rather than when it is
// needed.
func (c *Config) readable(key, file string) error {
	if file == "" {
		return nil
	}
	f, err := os.Open(file)
	if err != nil {
		remedy := "check the path"
		if errors.Is(err, fs.ErrPermission) {
			remedy = "give the current user permission to read it"
		}
		return c.Bad(key, file, "the path of a readable file", remedy)
	}
	defer f.Close()
	if st, err := f.Stat(); err == nil && st.IsDir() {
		return c.Bad(key, file, "the path of a file, not a directory", "")
	}
	return nil
}

// LeastMemory is what a node without devices runs in.
const LeastMemory = 128 << 20
