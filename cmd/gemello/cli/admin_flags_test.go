package cli_test

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/gemello/gemello/cmd/gemello/cli"
	"github.com/gemello/gemello/cmd/gemello/cmdtest"
	"github.com/gemello/gemello/hub/config/configtest"
	"github.com/gemello/gemello/hub/datadir"
)

func TestCommandsFindTheNode(t *testing.T) {
	f := cmdtest.NewFakeAdmin(t)
	token := filepath.Join(f.Data, datadir.TokenFile)
	for name, tc := range map[string]struct {
		env  map[string]string
		args []string
	}{
		"by --data":       {args: []string{"--data", f.Data}},
		"by GEMELLO_DATA": {env: map[string]string{"GEMELLO_DATA": f.Data}},
		"by --admin":      {args: []string{"--admin", f.URL + "/", "--token-file", token}},
		"by --admin over run.json": {env: map[string]string{"GEMELLO_DATA": "/nonexistent"},
			args: []string{"--admin", f.URL, "--token-file", token}},
	} {
		t.Run(name, func(t *testing.T) {
			code, stdout, stderr := cmdtest.Shell{Env: tc.env}.Run(t, append([]string{"connection-string", "--policy", "service"}, tc.args...)...)
			if code != cli.ExitDone || stdout != "HostName=localhost;policy=service;device=;module=\n" {
				t.Errorf("code %d, stdout %q, stderr %q", code, stdout, stderr)
			}
		})
	}
}

func TestRefusalsAreOneLineAndExit1(t *testing.T) {
	f := cmdtest.NewFakeAdmin(t)
	wrong := configtest.File(t, "token", "not the right token")
	gone := cmdtest.NewFakeAdmin(t)
	gone.Server.Close()
	for name, tc := range map[string]struct {
		data  string
		args  []string
		parts []string
	}{
		"unknown device": {f.Data, []string{"device", "show", "d/1"}, []string{"no device d/1", "DeviceNotFound"}},
		"two-line text":  {f.Data, []string{"connection-string", "--policy", "nobody"}, []string{"no policy nobody", "there are"}},
		"wrong token":    {f.Data, []string{"device", "list", "--json", "--admin", f.URL, "--token-file", wrong}, []string{"wrong token", "check --token-file"}},
		"no such route":  {f.Data, []string{"pipeline", "explain", "a/b/c", "--admin", f.URL + "/elsewhere", "--token-file", filepath.Join(f.Data, datadir.TokenFile)}, []string{"HTTP 404"}},
		"node is gone":   {gone.Data, []string{"twin", "get", "d1"}, []string{"process 4711", "cannot reach the node", "still running"}},
		"unknown topic":  {f.Data, []string{"tail", "none"}, []string{"no topic none"}},
		"node ends tail": {f.Data, []string{"tail", "t", "--limit", "9"}, nil},
	} {
		t.Run(name, func(t *testing.T) {
			code, stdout, stderr := cmdtest.Shell{}.Run(t, append(tc.args, "--data", tc.data)...)
			if name == "node ends tail" {
				if code != cli.ExitDone {
					t.Errorf("code %d, stderr %s", code, stderr)
				}
				return
			}
			cmdtest.WantOneLine(t, code, cli.ExitFailed, stdout, stderr, tc.parts...)
		})
	}
}

func TestCommandsSayThatTheirDataDirectoryIsACopy(t *testing.T) {
	f := cmdtest.NewFakeAdmin(t)
	dir := filepath.Join(t.TempDir(), "copy")
	if err := os.CopyFS(dir, os.DirFS(f.Data)); err != nil {
		t.Fatal(err)
	}
	code, stdout, stderr := cmdtest.Shell{}.Run(t, "device", "create", "d", "--data", dir)
	cmdtest.WantOneLine(t, code, cli.ExitUsage, stdout, stderr, dir, "was copied from")
}

func TestConnectionStringForms(t *testing.T) {
	f := cmdtest.NewFakeAdmin(t)
	for want, args := range map[string][]string{
		"HostName=localhost;policy=;device=d1;module=\n":                                  {"--device", "d1"},
		"HostName=localhost;policy=;device=d1;module=m1\n":                                {"--device", "d1", "--module", "m1"},
		"{\n  \"connectionString\": \"HostName=localhost;policy=p;device=;module=\"\n}\n": {"--policy", "p", "--json"},
	} {
		if code, stdout, stderr := f.Run(t, "", append([]string{"connection-string"}, args...)...); code != cli.ExitDone || stdout != want {
			t.Errorf("%v: code %d, stdout %q, stderr %q", args, code, stdout, stderr)
		}
	}
}
