package verify

import (
	"errors"
	"io"
	"path/filepath"
	"strings"
	"testing"
)

func TestClusterOptionsThatCantBeAreNamed(t *testing.T) {
	good := func() ClusterOptions {
		return ClusterOptions{Options: Options{Binary: "gemello", Dir: t.TempDir(), Out: io.Discard}, Nodes: 3}
	}
	if o, err := good().ensureDefaults(); err != nil || o.Rate != defaultRate || o.Rounds == 0 {
		t.Errorf("%+v, %v", o, err)
	}
	broken := good()
	broken.Fault = "fence"
	if o, err := broken.ensureDefaults(); err != nil || len(o.Only) != 2 {
		t.Errorf("with a fault: %v, %v", o.Only, err)
	}
	for part, change := range map[string]func(*ClusterOptions){
		"13 nodes":                  func(o *ClusterOptions) { o.Nodes = 13 },
		"0 nodes":                   func(o *ClusterOptions) { o.Nodes = 0 },
		"cannot send -1":            func(o *ClusterOptions) { o.Rate = -1 },
		"3 devices":                 func(o *ClusterOptions) { o.Devices = 3 },
		`unknown incident "flood"`:  func(o *ClusterOptions) { o.Only = []Incident{Kill, "flood"} },
		"a second binary":           func(o *ClusterOptions) { o.Only = []Incident{Mix} },
		"requires at least 2 nodes": func(o *ClusterOptions) { o.Nodes, o.Only = 1, []Incident{Join} },
		"no such file":              func(o *ClusterOptions) { o.With = filepath.Join(o.Dir, "gemello") },
		"must not be neg":           func(o *ClusterOptions) { o.Rounds = -1 },
	} {
		o := good()
		change(&o)
		if _, err := o.ensureDefaults(); !errors.Is(err, ErrOptions) || !strings.Contains(err.Error(), part) {
			t.Errorf("%s: %v", part, err)
		}
	}
}

func TestQueriesAreThoseThatThereIsRoomFor(t *testing.T) {
	names := func(o ClusterOptions) string {
		var all []string
		for _, q := range o.queries() {
			all = append(all, q.name)
		}
		return strings.Join(all, " ")
	}
	for _, c := range []struct {
		o    ClusterOptions
		want string
	}{
		{ClusterOptions{Rate: defaultRate}, "tumbling hopping arrival topic_tumbling topic_hopping sites everybody sites_arrival topic_sites twins sessions site_sessions join"},
		{ClusterOptions{Rate: LoadRate}, "tumbling"},
	} {
		if got := names(c.o); got != c.want {
			t.Errorf("%d messages a second: %s", c.o.Rate, got)
		}
	}
}
