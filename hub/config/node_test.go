package config_test

import (
	"strings"
	"testing"

	"github.com/gemello/gemello/hub/config/configtest"
)

func TestNodeNameComesFromAFlagOrTheEnvironment(t *testing.T) {
	pod := map[string]string{"GEMELLO_NODE_NAME": "gemello-0"}
	if c, err := load(pod); err != nil || c.Node.Name != "gemello-0" {
		t.Errorf("from the environment: %+v, %v", c, err)
	}
	if c, err := load(pod, "--node.name=rack-7.b"); err != nil || c.Node.Name != "rack-7.b" {
		t.Errorf("from a flag: %+v, %v", c, err)
	}
}

func TestInvalidNodeNamesAreRefused(t *testing.T) {
	// Kubernetes leaves the reference to an undefined variable as it is.
	for _, name := range []string{"$(POD_NAME)", "a b", "-a", "a/b", strings.Repeat("a", 65)} {
		_, err := load(nil, "--node.name="+name)
		configtest.WantUsage(t, err, "--node.name", "1 to 64 letters")
	}
}
