package cli_test

import (
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/gemello/gemello/cmd/gemello/cli"
	"github.com/gemello/gemello/cmd/gemello/cmdtest"
	"github.com/gemello/gemello/hub/config/configtest"
)

func TestSecretsComeFromFilesAndStandardInput(t *testing.T) {
	file := "@" + configtest.File(t, "key", "from a file\n")
	for name, c := range map[string]struct {
		first, second string
		want          [2]string
		err           string
	}{
		"as text":          {"s3cret", "", [2]string{"s3cret", ""}, ""},
		"from a file":      {file, "text", [2]string{"from a file", "text"}, ""},
		"from both":        {file, "-", [2]string{"from a file", "from input"}, ""},
		"no such file":     {"@" + filepath.Join(t.TempDir(), "none"), "", [2]string{}, "--first"},
		"an empty file":    {"text", "@" + configtest.File(t, "empty", "\n"), [2]string{}, "--second: the file or input that should contain the secret is empty"},
		"input for two":    {"-", "-", [2]string{}, "--second cannot read standard input, because --first"},
		"a text with an @": {"a@b", "-x", [2]string{"a@b", "-x"}, ""},
	} {
		s := (&cli.App{Stdin: strings.NewReader("from input\n")}).SecretFlags("do")
		fs := pflag.NewFlagSet("do", pflag.ContinueOnError)
		var got [2]string
		s.Add(fs, &got[0], "first", "a key")
		s.Add(fs, &got[1], "second", "a key")
		err := fs.Parse([]string{"--first=" + c.first, "--second=" + c.second})
		if err == nil {
			err = s.Read()
		}
		if c.err != "" {
			if err == nil || !strings.Contains(err.Error(), c.err) {
				t.Errorf("%s: %v", name, err)
			}
			continue
		}
		if err != nil || got != c.want {
			t.Errorf("%s: %q, %v", name, got, err)
		}
	}
}

// A flag whose help says that it takes a key, a password or a connection string
// recommends a file for it.
func TestEveryFlagOfASecretTakesAFile(t *testing.T) {
	secret := regexp.MustCompile(`(?i)base64-encoded|base64 of|connection string of|password|\bkeys? of`)
	found := 0
	var walk func(*cobra.Command)
	walk = func(cmd *cobra.Command) {
		cmd.LocalFlags().VisitAll(func(f *pflag.Flag) {
			if f.Value.Type() != "string" || strings.Contains(f.Usage, "file") || strings.HasSuffix(f.Name, "_url") || !secret.MatchString(f.Usage) {
				return
			}
			found++
			if !strings.HasSuffix(f.Usage, cli.SecretUsage) {
				t.Errorf("%s --%s: %s", cmd.CommandPath(), f.Name, f.Usage)
			}
		})
		for _, c := range cmd.Commands() {
			walk(c)
		}
	}
	walk(cmdtest.Root(t))
	if found < 5 {
		t.Errorf("%d flags of secrets were found", found)
	}
}

func TestKeysFromFilesAreThoseOfTheDevice(t *testing.T) {
	t.Parallel()
	n := cmdtest.StartNode(t, filepath.Join(t.TempDir(), "data"))
	key := "@" + configtest.File(t, "key", cmdtest.MovedKey+"\n")
	n.Must(t, "device", "create", "d1", "--primary-key", key, "--secondary-key", key)
	if cs := n.Must(t, "connection-string", "--device", "d1"); !strings.Contains(cs, cmdtest.MovedKey) {
		t.Errorf("the device has the key %s", cs)
	}
	if code, _, stderr := n.Run(t, cmdtest.MovedKey, "policy", "create", "p", "--permissions", "ServiceConnect", "--primary-key", "-"); code != cli.ExitDone {
		t.Fatal(stderr)
	}
	cs := n.Must(t, "connection-string", "--policy", "p")
	if !strings.Contains(cs, cmdtest.MovedKey) {
		t.Errorf("the policy has the key %s", cs)
	}
	owner := "@" + configtest.File(t, "owner", n.Must(t, "connection-string", "--policy", "iothubowner"))
	n.Must(t, "simulate", "--hub", owner, "--devices", "1", "--duration", "100ms")
}
