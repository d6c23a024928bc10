package servecmd

import (
	"strings"
	"testing"

	"github.com/spf13/pflag"

	"github.com/gemello/gemello/cmd/gemello/cli"
	"github.com/gemello/gemello/hub/config"
)

func TestShortFlags(t *testing.T) {
	fs := pflag.NewFlagSet("serve", pflag.ContinueOnError)
	source := cli.NewConfigSource(&cli.App{LookupEnv: func(string) (string, bool) { return "", false }}, fs)
	if err := fs.Parse([]string{"--hostname", "127.0.0.1", "--kafka", "a:1,b:2", "--kafka", "c:3", "--data", "/tmp/x"}); err != nil {
		t.Fatal(err)
	}
	c, err := source.Load()
	if err != nil {
		t.Fatal(err)
	}
	if got := strings.Join(c.Hostnames, " "); got != "127.0.0.1 localhost" {
		t.Errorf("hostnames %q", got)
	}
	if got := strings.Join(c.Log.Kafka, " "); got != "a:1 b:2 c:3" {
		t.Errorf("kafka %q", got)
	}
	if c.Data != "/tmp/x" {
		t.Errorf("data %q", c.Data)
	}
}

func TestEveryKeyIsAFlagUnlessSecret(t *testing.T) {
	fs := pflag.NewFlagSet("serve", pflag.ContinueOnError)
	cli.NewConfigSource(&cli.App{}, fs)
	gateway := NewEdgeRunCmd(&cli.App{}).Flags()
	for _, k := range config.Keys(config.Default()) {
		f := fs.Lookup(k.Path)
		if config.IsGatewayOnly(k.Path) {
			f = gateway.Lookup(k.Path)
		}
		if k.Secret != (f == nil) {
			t.Errorf("%s: secret %t, flag %v", k.Path, k.Secret, f)
		}
		if !k.Secret && k.Usage == "" {
			t.Errorf("%s has no help", k.Path)
		}
	}
}
