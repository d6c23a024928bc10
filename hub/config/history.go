package config

import (
	"strings"
	"time"

	"github.com/gemello/gemello/internal/sockets"
	"github.com/gemello/gemello/persistence/destination"
)

// HistoryOff is the value of history.location that turns the history off.
const HistoryOff = "off"

// MinHistoryKeep is the shortest time for which a history can be kept.
const MinHistoryKeep = time.Hour

// HistoryConfig is about the Parquet files that keep the past messages of devices and topics.
type HistoryConfig struct {
	Location     string    `yaml:"location" usage:"where the hub keeps its history: a folder, s3://BUCKET/PREFIX, or off; all nodes of a cluster need the same shared folder or bucket; if empty, a new hub with one node uses <data>/history, and other hubs keep no history"`
	Keep         Duration  `yaml:"keep" usage:"how long the history keeps the messages of devices, at least 1h"`
	MaxBytes     Size      `yaml:"max_bytes" usage:"maximum total size of the history of devices and topics; at this size, the oldest files of the largest source are deleted even if history.keep has not passed"`
	QueryTimeout Duration  `yaml:"query_timeout" usage:"time limit of a SQL query over the past, including its wait for other queries; a request can ask for less"`
	S3           HistoryS3 `yaml:"s3"`
}

// HistoryS3 says how the node reaches the bucket in history.location.
type HistoryS3 struct {
	Endpoint         string `yaml:"endpoint" usage:"URL of the S3 server that has the history, for services other than Amazon S3"`
	Region           string `yaml:"region" usage:"region of the history's S3 bucket; if empty, the node asks the server"`
	Addressing       string `yaml:"addressing" usage:"how requests name the history's bucket: virtual (BUCKET.HOST), path (HOST/BUCKET) or auto; if empty, auto is used"`
	AccessKey        string `yaml:"access_key" usage:"access key ID for the history's S3 bucket; the key must allow reading, writing, listing and deleting objects"`
	SecretKeyFile    string `yaml:"secret_key_file" usage:"file that contains the secret access key for history.s3.access_key"`
	SecretKey        string `yaml:"secret_key" secret:"true"`
	SessionTokenFile string `yaml:"session_token_file" usage:"file that contains the session token, if history.s3.access_key is a temporary key"`
	SessionToken     string `yaml:"session_token" secret:"true"`
}

func defaultHistory() HistoryConfig {
	return HistoryConfig{Keep: Duration(30 * 24 * time.Hour), MaxBytes: 10 << 30, QueryTimeout: Duration(10 * time.Minute)}
}

// InBucket reports whether history.location is a URL instead of a folder.
func (h *HistoryConfig) InBucket() bool { return IsBucket(h.Location) }

// Bucket returns the bucket of a valid configuration for which InBucket is true. It does no I/O.
func (h *HistoryConfig) Bucket(stageDir string, disk destination.Disk, network sockets.Network) (*destination.Bucket, error) {
	return h.S3.bucket("history", h.Location, stageDir, disk, network)
}

func (c *Config) validateHistory() error {
	const locations = "the path of a folder, s3://BUCKET/PREFIX, or off"
	h := &c.History
	if time.Duration(h.Keep) < MinHistoryKeep {
		return c.Bad("history.keep", h.Keep.String(), "a duration of at least 1h", "to keep no history, set history.location to off")
	}
	if h.MaxBytes < minBytes {
		return c.Bad("history.max_bytes", h.MaxBytes.String(), "a size of at least 1MiB", "")
	}
	if time.Duration(h.QueryTimeout) < time.Second {
		return c.Bad("history.query_timeout", h.QueryTimeout.String(), "a duration of at least 1s", "every query has a time limit; to allow long queries, set a value such as 1d")
	}
	switch word := strings.ToLower(strings.TrimSpace(h.Location)); word {
	case "on", "true", "yes", "false", "no", "none", HistoryOff:
		if h.Location != HistoryOff { // the user hardly means a folder of this name
			return c.Bad("history.location", h.Location, locations, "")
		}
		return nil
	case "":
		if h.Location != "" {
			return c.Bad("history.location", h.Location, locations, "")
		}
	}
	return c.validateLocation("history", h.Location, locations, &h.S3)
}
