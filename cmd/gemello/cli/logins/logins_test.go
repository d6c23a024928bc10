package logins

import (
	"os"
	"path/filepath"
	"runtime"
	"strings"
	"testing"
	"time"
)

func TestALoginIsPrivateAndOnlyForItsURL(t *testing.T) {
	home := t.TempDir()
	d := DirOf(func(name string) (string, bool) { return map[string]string{"HOME": home}[name], name == "HOME" })
	l := Login{URL: "https://hub.test:7080", CA: "/ca.pem", Actor: "sso:ana:01", Token: "t", Expires: time.Date(2030, 1, 2, 3, 4, 5, 0, time.UTC)}
	if err := d.Create(); err != nil || string(d) != filepath.Join(home, ".config", "gemello", "logins") {
		t.Fatal(d, err)
	}
	if err := d.Save(l); err != nil {
		t.Fatal(err)
	}
	const want = `{"format":1,"url":"https://hub.test:7080","ca":"/ca.pem","actor":"sso:ana:01","token":"t","expires":"2030-01-02T03:04:05Z"}` + "\n"
	if b, err := os.ReadFile(d.File(l.URL)); string(b) != want {
		t.Errorf("stored as %s (%v)", b, err)
	}
	if info, err := os.Stat(d.File(l.URL)); err != nil || runtime.GOOS != "windows" && info.Mode().Perm() != 0o600 {
		t.Errorf("the file is %v (%v)", info, err)
	}
	for url, want := range map[string]bool{l.URL: true, l.URL + "/": true, "http://hub.test:7080": false, "https://hub.test": false} {
		if got, found, err := d.Find(url); err != nil || found != want || found && got != l {
			t.Errorf("%s: %v, %v, %v", url, got, found, err)
		}
	}
	if all := d.All(); len(all) != 1 || d.Remove(l.URL) != nil || len(d.All()) != 0 {
		t.Errorf("the logins were %v, and are %v", all, d.All())
	}
}

func TestANewerFormatIsRefusedWithoutItsToken(t *testing.T) {
	d := Dir(t.TempDir())
	if err := os.WriteFile(d.File("u"), []byte(`{"format":2,"url":"u","token":"SECRET"}`), 0o600); err != nil {
		t.Fatal(err)
	}
	if _, found, err := d.Find("u"); found || err == nil || strings.Contains(err.Error(), "SECRET") {
		t.Errorf("found: %v, %v", found, err)
	}
}
