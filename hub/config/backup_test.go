package config

import (
	"strings"
	"testing"
)

func TestBadBackupKeysAreRefusedWithoutSecrets(t *testing.T) {
	for flags, want := range map[string]string{
		"backup.every=0s":                           "at least 1s",
		"backup.keep=10m":                           "at least backup.every",
		"backup.location=off":                       "remove the key",
		"backup.location=b log.kafka=kafka:9092":    "need the embedded log",
		"backup.location=s3://bucket":               "backup.s3.access_key and backup.s3.secret_key_file",
		"backup.location=s3://id:SECRET@bucket":     "backup.s3 keys",
		"backup.location=b backup.s3.region=europe": "requires an S3 bucket",
	} {
		s := Source{Flags: map[string][]string{}, LookupEnv: func(string) (string, bool) { return "", false }}
		for flag := range strings.FieldsSeq(flags) {
			key, value, _ := strings.Cut(flag, "=")
			s.Flags[key] = []string{value}
		}

		if _, err := s.Load(); err == nil || !strings.Contains(err.Error(), want) || strings.Contains(err.Error(), "SECRET") {
			t.Errorf("%s: %v, want %q", flags, err, want)
		}
	}
}
