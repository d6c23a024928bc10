package logins

import (
	"fmt"
	"slices"
	"strings"
	"testing"
)

const someHash = "$argon2id$v=19$m=256,t=2,p=1$c29tZXNhbHQ$nf65EOgLrQMR/uIPnA4rEsF5h7TKyQwu9U1bMCHGi/4"

func TestAPasswordFileMayHaveCommentsAndWindowsLines(t *testing.T) {
	got, err := parseFile("\ufeff# users\r\n\r\nDVES_USER:" + someHash + "\r\n a@b.c : " + someHash + "\r\n#off:x\nMy Plug:" + someHash + ":in the hall")

	want := []account{{name: "DVES_USER", hash: someHash}, {name: "a@b.c", hash: someHash}, {name: "My Plug", hash: someHash}}
	if err != nil || !slices.Equal(got, want) {
		t.Errorf("got %v, %v", got, err)
	}
}

func TestABadLineIsNamedButNotShown(t *testing.T) {
	for line, want := range map[string]string{
		"hunter2":           "no colon",
		"plain:hunter2":     "mosquitto_passwd -U",
		"first:" + someHash: "line 1 has the same user",
		"a:b:" + someHash:   "user name contains a colon",
		"a/b:" + someHash:   "cannot contain /",
		":" + someHash:      "1 to 128 bytes",
	} {
		_, err := parseFile("first:" + someHash + "\n\n" + line + "\n")

		text := fmt.Sprint(err)
		if !strings.Contains(text, "line 3") || !strings.Contains(text, want) || strings.Contains(text, "hunter2") {
			t.Errorf("%q: got %v, want %q", line, err, want)
		}
	}
}

func TestAnonymousClientsNeedANamedNetwork(t *testing.T) {
	got, err := parseNetworks([]string{"192.168.1.7/24", "10.0.0.1", "192.168.1.0/24", "fd00::1/64"})
	if want := "[10.0.0.1/32 192.168.1.0/24 fd00::/64]"; err != nil || fmt.Sprint(got) != want {
		t.Errorf("got %v, %v, want %s", got, err, want)
	}

	for _, text := range []string{"0.0.0.0/0", "::/0", "", "lan", "10.0.0.0/33", "::ffff:10.0.0.0/104"} {
		if _, err := parseNetworks([]string{text}); err == nil {
			t.Errorf("%q is accepted", text)
		}
	}
}

func FuzzPasswordFile(f *testing.F) {
	f.Add("# users\r\na:" + someHash + "\nb:$6$$\n")
	f.Add("a:" + someHash)
	f.Fuzz(func(t *testing.T, text string) {
		all, _ := parseFile(text)
		for _, a := range all {
			if CheckName(a.name) != nil || !strings.Contains(text, a.hash) {
				t.Errorf("%q gives %+v", text, a)
			}
		}
	})
}
