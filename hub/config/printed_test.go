package config

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
)

func loadPrinted(file string) (*Config, error) {
	source := Source{File: file, LookupEnv: func(name string) (string, bool) {
		return "secret", name == "GEMELLO_LOG_SASL_PASSWORD" || name == "GEMELLO_OIDC_CLIENT_SECRET"
	}}
	return source.Load()
}

func TestWhatReleasesPrintedLoads(t *testing.T) {
	for _, release := range []string{"a1f756f3", "f558cfa9", "8f530b4f", "2f48efd7"} {
		if _, err := loadPrinted(filepath.Join("testdata", "printed", release+".yaml")); err != nil {
			t.Errorf("%s: %v", release, err)
		}
	}
}

func TestTheEmptyLimitsThatRelease04PrintedAreRefused(t *testing.T) {
	_, err := loadPrinted(filepath.Join("testdata", "printed", "b9b78e02.yaml"))
	if err == nil || !strings.Contains(err.Error(), "would limit nothing") {
		t.Error(err)
	}
}

func TestAFileWithAnEmptyLimitIsRefused(t *testing.T) {
	file := filepath.Join(t.TempDir(), "hub.yaml")
	for _, limit := range []string{`devices: ""`, "topics: []", "devices: ", "devices: ''", `devices: " "`, "devices: []", `topics: ""`, "topics: {}", "writable_tags: []"} {
		if err := os.WriteFile(file, []byte("oidc: {roles: [{"+limit+"}]}"), 0o600); err != nil {
			t.Fatal(err)
		}
		if _, err := loadPrinted(file); err == nil || !strings.Contains(err.Error(), "would limit nothing") {
			t.Errorf("%s: %v", limit, err)
		}
	}
}
