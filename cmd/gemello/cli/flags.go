package cli

import (
	"maps"
	"reflect"
	"slices"

	"github.com/spf13/pflag"

	"github.com/gemello/gemello/features/alarms/conditions"
	"github.com/gemello/gemello/hub/config"
	"github.com/gemello/gemello/windows"
)

// ConfigSource declares where the configuration of one command line comes from.
type ConfigSource struct {
	File     string // --config; empty: none
	Flags    map[string]*KeyFlag
	Hostname string   // --hostname
	Kafka    []string // --kafka
	Gateway  bool     // the node is an edge gateway
	App      *App
}

// NewConfigSource declares the configuration's flags.
func NewConfigSource(a *App, fs *pflag.FlagSet) *ConfigSource {
	s := &ConfigSource{App: a}
	fs.StringVar(&s.File, "config", "", "path to a YAML configuration file")
	s.Flags = ConfigFlags(fs, config.Default(), func(key string) bool { return !config.IsGatewayOnly(key) })
	fs.StringVar(&s.Hostname, "hostname", "", "host name to use in connection strings; it becomes the first entry of --hostnames")
	fs.StringSliceVar(&s.Kafka, "kafka", nil, "addresses of Kafka brokers; short for --log.kafka")
	return s
}

func (s *ConfigSource) Load() (*config.Config, error) {
	from := config.Source{Gateway: s.Gateway, File: s.File, Flags: map[string][]string{}, Hostname: s.Hostname, Kafka: s.Kafka, LookupEnv: s.App.LookupEnv}
	for path, f := range s.Flags {
		if f.Texts != nil {
			from.Flags[path] = f.Texts
		}
	}
	c, err := from.Load()
	if err != nil {
		return nil, err
	}
	return c, c.ValidateAlarms(conditions.Check)
}

// Args returns the flags as they were given, for another process.
func (s *ConfigSource) Args() (args []string) {
	if s.File != "" {
		args = append(args, "--config="+s.File)
	}
	for _, path := range slices.Sorted(maps.Keys(s.Flags)) {
		for _, text := range s.Flags[path].Texts {
			args = append(args, "--"+path+"="+text)
		}
	}
	if s.Hostname != "" {
		args = append(args, "--hostname="+s.Hostname)
	}
	return args
}

// KeyFlag collects the texts given for one key on the command line. They are
// applied after the file and the environment, which they override.
type KeyFlag struct {
	Kind  string
	Texts []string
	Shown string // the default, for help
	Joins bool   // all texts count, and not only the last
}

func (f *KeyFlag) String() string     { return f.Shown }
func (f *KeyFlag) Type() string       { return f.Kind }
func (f *KeyFlag) Set(s string) error { f.Texts = append(f.Texts, s); return nil }

// ConfigFlags declares a flag for every key that is wanted and not a secret.
func ConfigFlags(fs *pflag.FlagSet, defaults *config.Config, wanted func(path string) bool) map[string]*KeyFlag {
	flags := make(map[string]*KeyFlag)
	for _, k := range config.Keys(defaults) {
		if k.Secret || !wanted(k.Path) {
			continue
		}
		f := &KeyFlag{Kind: flagKind(k.Value), Shown: config.LeafText(k.Value), Joins: k.Value.Type() == reflect.TypeFor[[]string]()}
		flags[k.Path] = f
		pf := fs.VarPF(f, k.Path, "", k.Usage)
		if k.Value.Kind() == reflect.Bool {
			pf.NoOptDefVal = "true"
		}
	}
	return flags
}

func flagKind(v reflect.Value) string {
	if config.IsItems(v.Type()) {
		return "yaml"
	}
	switch v.Interface().(type) {
	case config.Duration, windows.Tick:
		return "duration"
	case config.Size:
		return "size"
	case []string, config.Addresses:
		return "list"
	}
	return v.Kind().String()
}
