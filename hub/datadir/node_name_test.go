package datadir

import (
	"bytes"
	"log/slog"
	"os"
	"regexp"
	"strings"
	"testing"

	"github.com/gemello/gemello/hub/config/configtest"
)

func TestADirectoryKeepsItsNodeName(t *testing.T) {
	made := map[string]bool{}
	for range 3 {
		d := &Dir{Path: t.TempDir()}
		name, err := d.NodeName()
		if err != nil || !regexp.MustCompile(`^node-[a-z2-7]{5}$`).MatchString(name) {
			t.Fatalf("%q, %v", name, err)
		}
		// The id comes later in the first start.
		if err := os.WriteFile(d.Join(HubIDFile), []byte("x\n"), 0o600); err != nil {
			t.Fatal(err)
		}
		if again, err := d.NodeName(); err != nil || again != name {
			t.Errorf("%q was %q, %v", again, name, err)
		}
		made[name] = true
	}
	if len(made) != 3 {
		t.Errorf("two directories have one name: %v", made)
	}
}

func TestADirectoryFromBeforeNodeNamesIsCalledNode(t *testing.T) {
	d := &Dir{Path: t.TempDir()}
	if err := os.WriteFile(d.Join(HubIDFile), []byte("x\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	if name, err := d.NodeName(); err != nil || name != "node" {
		t.Errorf("%q, %v", name, err)
	}
}

func TestANodeNameMayBeWrittenByHand(t *testing.T) {
	d := &Dir{Path: t.TempDir()}
	for text, good := range map[string]bool{"rack-7.b\r\n": true, "": false, "a b": false, "-x": false} {
		if err := os.WriteFile(d.Join(NodeNameFile), []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
		name, err := d.NodeName()
		if good && (err != nil || name != "rack-7.b") {
			t.Errorf("%q: %q, %v", text, name, err)
		}
		if !good {
			configtest.WantUsage(t, err, d.Join(NodeNameFile), "not a valid node name")
		}
	}
}

func TestAConfiguredNodeNameReplacesTheStoredName(t *testing.T) {
	d := &Dir{Path: t.TempDir()}
	for _, start := range []struct{ configured, want, logged string }{
		{"gemello-0", "gemello-0", ""},
		{"gemello-0", "gemello-0", ""},
		{"", "gemello-0", ""},
		{"hub-0", "hub-0", "from=gemello-0 to=hub-0"},
		{"", "hub-0", ""},
	} {
		var out bytes.Buffer
		name, err := d.NameNode(start.configured, slog.New(slog.NewTextHandler(&out, nil)))
		if err != nil || name != start.want {
			t.Errorf("with node.name %q, the name is %q (%v); want %q", start.configured, name, err, start.want)
		}
		if got := out.String(); (got == "") != (start.logged == "") || !strings.Contains(got, start.logged) {
			t.Errorf("with node.name %q, the node logged %q; want %q", start.configured, got, start.logged)
		}
	}
}

func TestANodeNameMayBeWrittenBeforeTheFirstStart(t *testing.T) {
	d := &Dir{Path: t.TempDir()}
	if err := os.WriteFile(d.Join(NodeNameFile), []byte("gemello-0\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	d, err := Open(d.Path)
	if err != nil {
		t.Fatal(err)
	}
	defer d.Close()
	if name, err := d.NodeName(); err != nil || name != "gemello-0" {
		t.Errorf("%q, %v", name, err)
	}
}
