package cli

import (
	"runtime/debug"
	"testing"
)

func TestVersionIsThatOfTheModuleOrTheCommit(t *testing.T) {
	commit := []debug.BuildSetting{{Key: "vcs.revision", Value: "0123456789abcdef"}, {Key: "vcs.modified", Value: "true"}}
	for want, info := range map[string]*debug.BuildInfo{
		"v1.2.3":                   {Main: debug.Module{Version: "v1.2.3"}, Settings: commit},
		"dev-0123456789ab+changes": {Main: debug.Module{Version: "(devel)"}, Settings: commit},
		"dev":                      {},
	} {
		if got := builtVersion(info); got != want {
			t.Errorf("got %s, want %s", got, want)
		}
	}
}
