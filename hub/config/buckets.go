package config

import (
	"net/url"
	"strings"
	"time"

	"github.com/gemello/gemello/internal/sockets"
	"github.com/gemello/gemello/persistence/destination"
)

// IsBucket reports whether a location is a URL instead of a folder.
func IsBucket(location string) bool { return strings.Contains(location, "://") }

// bucket returns the bucket at a location. section is the part of the configuration that has the keys.
func (s *HistoryS3) bucket(section, location, stageDir string, disk destination.Disk, network sockets.Network) (*destination.Bucket, error) {
	u, err := url.Parse(location)
	if err != nil {
		return nil, err
	}

	// A backup or a restore makes thousands of requests, and would have to begin anew. The history retries by itself.
	var patience time.Duration
	if section == "backup" {
		patience = time.Minute
	}

	prefix := section + ".s3."
	return destination.NewBucket(u, destination.BucketOptions{
		Endpoint: s.Endpoint, Region: s.Region, Addressing: s.Addressing,
		AccessKey: s.AccessKey, SecretKey: s.SecretKey, SessionToken: s.SessionToken,
		StageDir: stageDir, Disk: disk, Network: network, Patience: patience,
		Names: destination.BucketNames{
			Endpoint: prefix + "endpoint", Addressing: prefix + "addressing", AccessKey: prefix + "access_key",
			SecretKey: prefix + "secret_key_file", SessionToken: prefix + "session_token_file", Renew: "restart the node",
		},
	})
}

// validateLocation checks the keys location and s3 of a section. forms describes the valid locations.
func (c *Config) validateLocation(section, location, forms string, s3 *HistoryS3) error {
	key, prefix := section+".location", section+".s3."
	if !IsBucket(location) {
		if strings.HasPrefix(location, "s3:") {
			return c.Bad(key, "s3:...", forms, "")
		}
		for _, k := range Keys(c) {
			if strings.HasPrefix(k.Path, prefix) && !k.Secret && k.Value.String() != "" {
				return c.unusable(k.Path, "...", "this key requires an S3 bucket in "+key, "set "+key+" to s3://BUCKET/PREFIX, or remove "+k.Path)
			}
		}
		return nil
	}

	// A URL of another form may contain a secret, so the errors show only its scheme.
	if !IsPlainS3(location) {
		scheme, _, _ := strings.Cut(location, "://")
		return c.Bad(key, scheme+"://...", forms, "give the server and the credentials of a bucket in the "+section+".s3 keys")
	}
	if strings.Contains(s3.Endpoint, "?") {
		return c.Bad(prefix+"endpoint", "...", "a URL such as https://HOST:PORT", "")
	}
	if _, err := s3.bucket(section, location, "", destination.Disk{}, nil); err != nil {
		return c.unusable(key, location, err.Error(), "")
	}
	return nil
}

// IsPlainS3 reports whether a location has the form s3://BUCKET/PREFIX, and so holds no secret.
func IsPlainS3(location string) bool {
	u, err := url.Parse(location)
	return err == nil && u.Scheme == "s3" && *u == url.URL{Scheme: u.Scheme, Host: u.Host, Path: u.Path, RawPath: u.RawPath}
}
