package config

import (
	"net/url"
	"strconv"
	"strings"
	"time"

	"github.com/gemello/gemello/internal/signers"
)

// UpdatesConfig holds the settings for update images and for the devices that download them.
type UpdatesConfig struct {
	Signers      string   `yaml:"signers" limit:"nonnull" usage:"PEM file with the RSA or ECDSA public keys that may sign update images; the node reads the file again for each new image; if empty, the hub does not check signatures"`
	URL          string   `yaml:"url" usage:"base URL of the download links that new campaigns write to twins, or that an edge gateway shows to its children, such as https://updates.example.com; if empty, the first name in hostnames and the HTTPS port are used"`
	Poll         Duration `yaml:"poll" usage:"how long hawkBit clients are told to wait between two polls, in whole seconds and less than 24h"`
	MaxDownloads int      `yaml:"max_downloads" usage:"maximum number of image downloads that this node serves at the same time; further devices are told to try again later"`
}

func defaultUpdates() UpdatesConfig {
	return UpdatesConfig{Poll: Duration(5 * time.Minute), MaxDownloads: 200}
}

func (c *Config) validateUpdates() error {
	u := &c.Updates
	if u.Signers != "" {
		if _, err := signers.Read(u.Signers); err != nil {
			return c.unusable("updates.signers", u.Signers, err.Error(), "write a public key with 'openssl pkey -in KEY -pubout'")
		}
	}
	if u.URL != "" && !isBaseURL(u.URL) {
		return c.Bad("updates.url", u.URL, "a URL without a path, such as https://updates.example.com", "")
	}
	if poll := time.Duration(u.Poll); poll < time.Second || poll >= 24*time.Hour || poll%time.Second != 0 {
		return c.Bad("updates.poll", u.Poll.String(), "a whole number of seconds, at least 1s and less than 24h", "")
	}
	if u.MaxDownloads < 1 {
		return c.Bad("updates.max_downloads", strconv.Itoa(u.MaxDownloads), "a number of at least 1", "")
	}
	return nil
}

// isBaseURL reports whether text consists of a scheme and a host. Zephyr's client accepts only
// download paths that begin with /DEFAULT, so the URL cannot have a path.
func isBaseURL(text string) bool {
	u, err := url.Parse(text)
	return err == nil && (u.Scheme == "https" || u.Scheme == "http") && u.Hostname() != "" &&
		strings.TrimSuffix(text, "/") == u.Scheme+"://"+u.Host
}
