package migration

import (
	"testing"

	"github.com/gemello/gemello/actors/settings"
)

func TestWhichHubsMayRunBeforeTheirMigration(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		setting settings.Entry
		want    bool
	}{
		"the newest rules":         {stored(7, "used", counter), true},
		"older rules":              {stored(6, "used", counter), false},
		"a restored backup of 0.2": {settings.Entry{Key: rulesSetting}, false},
	} {
		if got := releasedHub(t, c.setting).CanWait(); got != c.want {
			t.Errorf("%s: got %v", name, got)
		}
	}
}
