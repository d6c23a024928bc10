package config

import (
	"cmp"
	"fmt"
	"path/filepath"
	"reflect"
	"slices"
	"strconv"
	"strings"

	"go.yaml.in/yaml/v3"

	"github.com/gemello/gemello/internal/textfile"
	"github.com/gemello/gemello/sinks/definition"
)

// ArchiveConfig is about the files that sinks write.
type ArchiveConfig struct {
	Dir string `yaml:"dir" usage:"directory below which sinks write their folders; in a cluster, all nodes must share this directory; if empty, <data>/archive is used"`
}

// ArchiveDir returns the directory below which sinks write their folders.
func (c *Config) ArchiveDir(data string) string {
	return cmp.Or(c.Archive.Dir, filepath.Join(data, "archive"))
}

// ReadSinks returns the configured sinks, with each value of the form @FILE replaced by the
// file's content.
func (c *Config) ReadSinks() ([]definition.Sink, error) {
	all := slices.Clone(c.Sinks)
	read := func(name string) (string, error) {
		text, err := textfile.Secret(name)
		if err != nil {
			err = fmt.Errorf("cannot read the file: %w", textfile.Hidden(err))
		}
		return text, err
	}
	for i := range all {
		if err := all[i].ReadFiles(read, func(_, _ string) bool { return false }, "secrets are not allowed in the configuration file;"); err != nil {
			return nil, c.sinkError(i, err.Key, err.Reason)
		}
	}
	return all, nil
}

// validateSinks checks the sinks without contacting their destinations.
func (c *Config) validateSinks() error {
	all, err := c.ReadSinks()
	if err != nil {
		return err
	}
	for i := range all {
		if err := all[i].Validate(); err != nil {
			return c.sinkError(i, err.Key, err.Reason)
		}
		if slices.ContainsFunc(all[:i], func(other definition.Sink) bool { return other.Name == all[i].Name }) {
			return c.sinkError(i, "name", "another sink has the same name; give each sink its own name")
		}
	}
	return nil
}

// sinkError returns the error of one key of a sink. It leaves out the value, which may be a secret.
func (c *Config) sinkError(i int, key, reason string) error {
	item := "sinks[" + strconv.Itoa(i) + "]"
	key = item + "." + key
	if origin := cmp.Or(c.Origin[key], c.Origin[item]); origin != "" {
		key = origin + ": " + key
	}
	return Usagef("%s: %s", key, reason)
}

// expandFileKey turns "KEY_file: PATH" in a sink into "KEY: @PATH", so that the secrets of a sink
// can be written like the other secrets of the configuration. It returns other pairs unchanged.
func expandFileKey(parent reflect.Value, key, value *yaml.Node) (*yaml.Node, *yaml.Node) {
	name, isFile := strings.CutSuffix(key.Value, "_file")
	if !isFile || parent.Type() != reflect.TypeFor[definition.Sink]() || value.Kind != yaml.ScalarNode || isNull(value) {
		return key, value
	}
	if _, tag, _ := FieldNamed(parent, name); tag.Get("sealed") == "" && name != "template" {
		return key, value
	}
	k, v := *key, *value
	k.Value, v.Value = name, "@"+value.Value
	return &k, &v
}

// maskSink hides the URLs that are written in the configuration and may contain a token.
func maskSink(s definition.Sink) definition.Sink {
	for _, address := range []*string{&s.Files, &s.Webhook} {
		if strings.Contains(*address, "://") && !strings.HasPrefix(*address, "@") && strings.TrimSuffix(*address, "/") != strings.TrimSuffix(s.Destination(), "/") {
			*address = "***"
		}
	}
	if strings.Contains(s.SMTP, "@") && !strings.HasPrefix(s.SMTP, "@") { // the user name may be a token
		s.SMTP = "***"
	}
	if strings.Contains(s.Registry, "@") && !strings.HasPrefix(s.Registry, "@") {
		s.Registry = "***"
	}
	return s
}
