package config

import (
	"slices"
	"strings"
	"time"

	"github.com/gemello/gemello/internal/sockets"
	"github.com/gemello/gemello/persistence/destination"
)

// BackupConfig is about the exact backups that a node with the embedded log makes by itself.
type BackupConfig struct {
	Location string   `yaml:"location" usage:"where the node keeps its scheduled backups: an existing folder, or s3://BUCKET/PREFIX; if empty, the node makes none; needs the embedded log"`
	Every    Duration `yaml:"every" usage:"time between two scheduled backups, which is also the most that a restore loses"`
	Keep     Duration `yaml:"keep" usage:"how long scheduled backups are kept; after a day, only one a day stays, and after a week, only one a week"`
	WithKey  bool     `yaml:"with_key" usage:"include the hub key in exact backups, so that a restore needs nothing else; anyone with such a backup has full access to the hub"`
	S3       BackupS3 `yaml:"s3"`
}

// BackupS3 says how the node reaches a bucket with backups. It has the fields of [HistoryS3].
type BackupS3 struct {
	Endpoint         string `json:"endpoint,omitempty" yaml:"endpoint" usage:"URL of the S3 server that has the backups, for services other than Amazon S3"`
	Region           string `json:"region,omitempty" yaml:"region" usage:"region of the backups' S3 bucket; if empty, the server is asked"`
	Addressing       string `json:"addressing,omitempty" yaml:"addressing" usage:"how requests name the backups' bucket: virtual (BUCKET.HOST), path (HOST/BUCKET) or auto; if empty, auto is used"`
	AccessKey        string `json:"accessKey,omitempty" yaml:"access_key" usage:"access key ID for the backups' S3 bucket; the key must allow reading, writing, listing and deleting objects"`
	SecretKeyFile    string `json:"-" yaml:"secret_key_file" usage:"file that contains the secret access key for backup.s3.access_key"`
	SecretKey        string `json:"secretKey,omitempty" yaml:"secret_key" secret:"true"`
	SessionTokenFile string `json:"-" yaml:"session_token_file" usage:"file that contains the session token, if backup.s3.access_key is a temporary key"`
	SessionToken     string `json:"sessionToken,omitempty" yaml:"session_token" secret:"true"`
}

func defaultBackup() BackupConfig {
	return BackupConfig{Every: Duration(time.Hour), Keep: Duration(30 * 24 * time.Hour)}
}

// Bucket returns the bucket at a location. It does no I/O.
func (s *BackupS3) Bucket(location, stageDir string, disk destination.Disk, network sockets.Network) (*destination.Bucket, error) {
	return (*HistoryS3)(s).bucket("backup", location, stageDir, disk, network)
}

func (c *Config) validateBackup() error {
	const locations = "the path of a folder, or s3://BUCKET/PREFIX"
	b := &c.Backup
	isSwitch := slices.Contains([]string{"on", "off", "true", "false", "yes", "no", "none"}, strings.ToLower(b.Location))

	switch {
	case time.Duration(b.Every) < time.Second:
		return c.Bad("backup.every", b.Every.String(), "a duration of at least 1s", "to make no backups, remove backup.location")
	case b.Keep < b.Every:
		return c.Bad("backup.keep", b.Keep.String(), "a duration of at least backup.every, such as 30d", "")
	case isSwitch: // the user hardly means a folder of this name
		return c.Bad("backup.location", b.Location, locations, "to make no backups, remove the key")
	case b.Location != "" && len(c.Log.Kafka) > 0:
		return c.unusable("backup.location", "...", "exact backups need the embedded log", "remove the key; a hub on Kafka has its data in Kafka's replicas")
	}
	return c.validateLocation("backup", b.Location, locations, (*HistoryS3)(&b.S3))
}

// ForRehearsal returns the configuration of a node that rehearses a restore in a data directory. Such a node must
// touch nothing that the real hub uses.
func (c *Config) ForRehearsal(historyDir string) *Config {
	r := *c
	r.Bridges = nil
	r.Backup = defaultBackup()
	r.Files.Dir, r.Files.Account, r.Archive.Dir = "", "", ""

	if r.History.Location != "" && r.History.Location != HistoryOff {
		r.History.Location, r.History.S3 = historyDir, HistoryS3{}
	}
	return &r
}
