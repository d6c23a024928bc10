package topiccmd

import (
	"testing"

	"github.com/gemello/gemello/cmd/gemello/cli"
	"github.com/gemello/gemello/sinks/definition"
)

func TestASessionTokenIsTakenOnlyWithItsKey(t *testing.T) {
	env := map[string]string{"AWS_ACCESS_KEY_ID": "ASIA", "AWS_SECRET_ACCESS_KEY": "key", "AWS_SESSION_TOKEN": "token"}
	a := &cli.App{LookupEnv: func(name string) (string, bool) { return env[name], env[name] != "" }}
	for key, want := range map[string]string{"": "token", "ASIA": "token", "other": ""} {
		d := definition.Sink{S3AccessKey: key}
		if addS3Environment(a, &d); d.S3SessionToken != want {
			t.Errorf("key %q gets the token %q", key, d.S3SessionToken)
		}
	}
}
