package mosquitto

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
)

func TestTheConfigurationNamesTheACL(t *testing.T) {
	const perListener = "per_listener_settings true\nlistener 1\npassword_file passwd\nacl_file first\nlistener 2\n"

	for name, tc := range map[string]struct {
		config  string
		want    File
		problem string
	}{
		"no configuration":  {},
		"no ACL":            {config: "password_file passwd\n#acl_file first"},
		"an absolute path":  {config: "\ufeffacl_file\tDIR/first \r\n", want: File{Text: "first", RefusesAnonymous: true}},
		"a path with space": {config: "acl_file my acl\nallow_anonymous true", want: File{Text: "my acl"}},
		"include_dir":       {config: "include_dir conf.d", want: File{Text: "second", RefusesAnonymous: true}},
		"another listener":  {config: perListener + "password_file first\nacl_file second", want: File{Text: "first", RefusesAnonymous: true}},
		"an anonymous port": {config: perListener + "allow_anonymous true\nacl_file first", want: File{Text: "first"}},
		"the client ID":     {config: "acl_file first\nlistener 1\nuse_username_as_clientid true", want: File{Text: "first", RefusesAnonymous: true, UserIsClientID: true}},
		"the ACL's plugin":  {config: "plugin /lib/mosquitto_acl_file.so\nplugin_opt_acl_file first", want: File{Text: "first", RefusesAnonymous: true}},

		"listeners that differ": {config: perListener + "password_file passwd", problem: "different topics"},
		"a missing ACL":         {config: "acl_file missing", problem: "missing"},
		"a missing directory":   {config: "include_dir missing", problem: "include_dir"},
		"another plugin":        {config: "listener 1\nplugin mosquitto_dynamic_security.so", problem: "line 2"},
		"a mount point":         {config: "listener 1\nmount_point a/", problem: "line 2"},
	} {
		dir := t.TempDir()
		files := map[string]string{
			"passwd": "", "first": "first", "second": "second", "my acl": "my acl",
			"conf.d/a.conf": "acl_file first", "conf.d/B.conf": "acl_file second", "conf.d/c.conf.old": "acl_file first",
		}
		if tc.config != "" {
			files["mosquitto.conf"] = strings.ReplaceAll(tc.config, "DIR", dir)
		}
		if err := os.Mkdir(filepath.Join(dir, "conf.d"), 0o700); err != nil {
			t.Fatal(err)
		}
		for file, text := range files {
			if err := os.WriteFile(filepath.Join(dir, file), []byte(text), 0o600); err != nil {
				t.Fatal(err)
			}
		}

		path, got, err := FindACL(filepath.Join(dir, "passwd"))
		if tc.problem != "" {
			if !strings.Contains(fmt.Sprint(err), tc.problem) {
				t.Errorf("%s: got %v, want %q", name, err, tc.problem)
			}
		} else if err != nil || got != tc.want || (path == "") != (tc.want.Text == "") {
			t.Errorf("%s: got %q, %+v, %v", name, path, got, err)
		}
	}
}

func TestAnACLThatIsNamedByHandKeepsTheMeaningOfTheClientID(t *testing.T) {
	const inContainer = "include_dir /missing/conf.d\nacl_file /missing/acl\nlistener 1\n"

	for config, want := range map[string]bool{inContainer: false, inContainer + "use_username_as_clientid true": true} {
		dir := t.TempDir()
		if err := os.WriteFile(filepath.Join(dir, "mosquitto.conf"), []byte(config), 0o600); err != nil {
			t.Fatal(err)
		}
		if got := UserIsClientID(filepath.Join(dir, "passwd")); got != want {
			t.Errorf("%q gives %v", config, got)
		}
	}
}

func FuzzConfiguration(f *testing.F) {
	f.Add("per_listener_settings true\nlistener 1\npassword_file passwd\nacl_file first\nlistener 2\nallow_anonymous true")
	f.Add("\ufeffacl_file\tmy acl \r\nplugin other.so\nmount_point a/")
	dir := f.TempDir()

	f.Fuzz(func(t *testing.T, text string) {
		name := filepath.Join(dir, "included.conf")
		if err := os.WriteFile(name, []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}

		// The text is read as an included file, so that the test opens no path that the fuzzer makes up.
		c := newConfig(dir)
		if err := c.read(name, false); err != nil {
			return
		}

		all := c.listenersOf(filepath.Join(dir, "passwd"))
		if len(all) == 0 {
			t.Fatal("no listener is left")
		}
		for _, l := range all {
			if c.common.aclFile != "" && l.aclFile == "" {
				t.Errorf("a listener has lost the common ACL: %+v", l)
			}
		}
	})
}
