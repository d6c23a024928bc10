package datadir

import (
	"bufio"
	"bytes"
	"encoding/base64"
	"encoding/hex"
	"errors"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"strconv"
	"testing"

	"github.com/gemello/gemello/hub/config"
	"github.com/gemello/gemello/hub/config/configtest"
)

func TestDataDirBelongsToOneProcess(t *testing.T) {
	dir := filepath.Join(t.TempDir(), "data")
	other := exec.Command(os.Args[0], "-test.run=^$")
	other.Env = append(os.Environ(), holdEnv+"="+dir)
	stdin, err := other.StdinPipe()
	if err != nil {
		t.Fatal(err)
	}
	stdout, err := other.StdoutPipe()
	if err != nil {
		t.Fatal(err)
	}
	if err := other.Start(); err != nil {
		t.Fatal(err)
	}
	defer func() { _ = other.Process.Kill() }()
	if line, err := bufio.NewReader(stdout).ReadString('\n'); err != nil || line != "held\n" {
		t.Fatalf("other process: %q %v", line, err)
	}
	_, err = Open(dir)
	configtest.WantUsage(t, err, strconv.Quote(dir), "in use by process "+strconv.Itoa(other.Process.Pid), "--data")

	// However it ends, the lock ends with it.
	if err := other.Process.Kill(); err != nil {
		t.Fatal(err)
	}
	stdin.Close()
	_ = other.Wait()
	d, err := Open(dir)
	if err != nil {
		t.Fatal(err)
	}
	d.Close()
}

func TestDataDirIsPrivateAndStamped(t *testing.T) {
	dir := filepath.Join(t.TempDir(), "a", "data")
	d, err := Open(dir)
	if err != nil {
		t.Fatal(err)
	}
	defer d.Close()
	if runtime.GOOS != "windows" {
		if st, err := os.Stat(dir); err != nil || st.Mode().Perm() != 0o700 {
			t.Errorf("mode %v %v", st.Mode(), err)
		}
	}
	if b, err := os.ReadFile(d.Join(FormatFile)); err != nil || string(b) != "1\n" {
		t.Errorf("format %q %v", b, err)
	}
	for _, name := range []string{TokenFile, HubKeyFile} {
		if _, err := d.AdminToken(); err != nil {
			t.Fatal(err)
		}
		if _, err := d.HubKey(&config.Config{}); err != nil {
			t.Fatal(err)
		}
		if st, err := os.Stat(d.Join(name)); err != nil || runtime.GOOS != "windows" && st.Mode().Perm() != 0o600 {
			t.Errorf("%s: %v %v", name, st, err)
		}
	}
}

func TestUnusableDataDirIsNamed(t *testing.T) {
	base := t.TempDir()
	file := filepath.Join(base, "file")
	strangers := filepath.Join(base, "strangers")
	future := filepath.Join(base, "future")
	if err := errors.Join(
		os.WriteFile(file, nil, 0o600),
		os.MkdirAll(strangers, 0o755),
		os.Chmod(strangers, 0o755), // whatever the umask is
		os.WriteFile(filepath.Join(strangers, "thesis.txt"), nil, 0o600),
		os.MkdirAll(future, 0o700),
		os.WriteFile(filepath.Join(future, FormatFile), []byte("99\n"), 0o600),
	); err != nil {
		t.Fatal(err)
	}
	for _, tc := range []struct {
		name, dir string
		parts     []string
	}{
		{"a file", file, []string{file, "--data"}},
		{"below a file", filepath.Join(file, "x"), []string{"--data"}},
		{"somebody else's files", strangers, []string{strangers, "do not belong to gemello", "--data"}},
		{"a later format", future, []string{"format", `"99"`, "reads format 1"}},
	} {
		t.Run(tc.name, func(t *testing.T) {
			_, err := Open(tc.dir)
			configtest.WantUsage(t, err, tc.parts...)
		})
	}
	if st, err := os.Stat(strangers); err != nil || runtime.GOOS != "windows" && st.Mode().Perm() != 0o755 {
		t.Errorf("the mode of a strange directory was changed: %v %v", st.Mode(), err)
	}
}

func TestUnreadableDataDirIsNamed(t *testing.T) {
	if runtime.GOOS == "windows" || os.Getuid() == 0 {
		t.Skip("this user may read everything")
	}
	dir := t.TempDir()
	if err := os.Chmod(dir, 0); err != nil {
		t.Fatal(err)
	}
	defer func() { _ = os.Chmod(dir, 0o700) }()
	_, err := Open(filepath.Join(dir, "data"))
	configtest.WantUsage(t, err, "permission denied", "--data")
}

func TestSecretsStayOverRestarts(t *testing.T) {
	dir := t.TempDir()
	read := func() (token string, key []byte) {
		d, err := Open(dir)
		if err != nil {
			t.Fatal(err)
		}
		defer d.Close()
		if token, err = d.AdminToken(); err != nil {
			t.Fatal(err)
		}
		if key, err = d.HubKey(&config.Config{}); err != nil {
			t.Fatal(err)
		}
		return token, key
	}
	token1, key1 := read()
	token2, key2 := read()
	if token1 != token2 || !bytes.Equal(key1, key2) || len(key1) != config.HubKeyBytes {
		t.Errorf("secrets changed or are short: %d bytes", len(key1))
	}
}

func TestHubKeyForms(t *testing.T) {
	raw := []byte("0123456789abcdef0123456789abcdef")
	for name, text := range map[string]string{
		"raw": string(raw), "hex": hex.EncodeToString(raw) + "\n", "base64": base64.StdEncoding.EncodeToString(raw) + "\r\n",
	} {
		c := &config.Config{Secrets: config.SecretsConfig{KeyFile: configtest.File(t, "key", text)}}
		key, err := (&Dir{Path: t.TempDir()}).HubKey(c)
		if err != nil || !bytes.Equal(key, raw) {
			t.Errorf("%s: %q %v", name, key, err)
		}
	}
	c := &config.Config{Secrets: config.SecretsConfig{KeyFile: configtest.File(t, "key", "short")}}
	_, err := (&Dir{Path: t.TempDir()}).HubKey(c)
	configtest.WantUsage(t, err, "secrets.key_file", "32 bytes")
}

func TestRunFileOfAKilledProcessIsRemoved(t *testing.T) {
	dir := t.TempDir()
	d, err := Open(dir)
	if err != nil {
		t.Fatal(err)
	}
	if err := d.WriteRunInfo(&RunInfo{PID: 1, Admin: "http://127.0.0.1:1"}); err != nil {
		t.Fatal(err)
	}
	d.Close()
	if r, err := ReadRunInfo(dir); err != nil || r.PID != 1 {
		t.Fatalf("run.json %+v %v", r, err)
	}
	if d, err = Open(dir); err != nil {
		t.Fatal(err)
	}
	defer d.Close()
	_, err = ReadRunInfo(dir)
	configtest.WantUsage(t, err, "no node is running", "gemello serve")
}

func TestARestoreThatWasCutShortIsSaidToBeOne(t *testing.T) {
	for _, entries := range [][]string{{"log"}, {HubKeyFile}, {"log", "hub.id", HubKeyFile, PkiDir, LockFile, "lost+found"}} {
		dir := t.TempDir()
		for _, e := range entries {
			if err := os.Mkdir(filepath.Join(dir, e), 0o700); err != nil {
				t.Fatal(err)
			}
		}
		_, err := Open(dir)
		configtest.WantUsage(t, err, dir, "restore", "was interrupted", "remove the directory")
		if err := os.Mkdir(filepath.Join(dir, "photos"), 0o700); err != nil {
			t.Fatal(err)
		}
		_, err = Open(dir)
		configtest.WantUsage(t, err, dir, "do not belong to gemello")
	}
}
