package definition

import (
	"encoding/json"
	"reflect"
	"strings"
	"testing"
)

func TestValidateNamesTheInvalidOption(t *testing.T) {
	for _, c := range []struct{ definition, key string }{
		{`{"files":"history","format":"csv","every":"1d","fileSize":"1MiB","from":"1h"}`, ""},
		{`{"postgres":"postgres://h/d","key":["a","b"],"from":"2030-01-02"}`, ""},
		{`{"files":"s3://b/p","s3Region":"eu"}`, ""},
		{`{"files":"f","name":".."}`, "name"},
		{`{"files":"f","name":"a/b"}`, "name"},
		{`{"files":"f","topic":""}`, "topic"},
		{`{"files":"f","topic":"a b"}`, "topic"},
		{`{}`, "destination"},
		{`{"files":"f","action":"twin"}`, "action"},
		{`{"files":"f","table":"t"}`, "table"},
		{`{"action":"twin","key":["a"]}`, "key"},
		{`{"webhook":"https://h","allowWriters":true}`, "allow_writers"},
		{`{"files":"f","s3Region":"eu"}`, "s3_region"},
		{`{"files":"f","format":"xml"}`, "format"},
		{`{"files":"f","every":"0s"}`, "every"},
		{`{"files":"f","fileSize":"big"}`, "file_size"},
		{`{"files":"f","from":"yesterday"}`, "from"},
		{`{"files":"f\u0000"}`, "files"},
		{`{"action":"reboot"}`, "action"},
		{`{"postgres":"p","key":["a","A"]}`, "key"},
		{`{"webhook":"https://h","template":"` + strings.Repeat("x", maxValue+1) + `"}`, "template"},
	} {
		s := Sink{Name: "s", Topic: "t"}
		if err := json.Unmarshal([]byte(c.definition), &s); err != nil {
			t.Fatal(err)
		}
		if err := s.Validate(); err == nil && c.key != "" || err != nil && err.Key != c.key {
			t.Errorf("%.80s: got %v, want an error of %q", c.definition, err, c.key)
		}
	}
}

func TestSecretsAreNotShown(t *testing.T) {
	hasPassword := func(address string) bool { return Option{Key: KindPostgres, Secret: true, Value: &address}.NeedsFile() }
	for _, c := range []struct {
		sink Sink
		want string
	}{
		{Sink{Postgres: "postgres://u:SECRET@h:5432/d?sslpassword=SECRET", Topic: "t"}, "postgres://h:5432/d, table t"},
		{Sink{Postgres: "postgres://u:123/SECRET@h/d", Table: "x"}, "(hidden), table x"},
		{Sink{Postgres: "postgres://u:123?SECRET@h/d", Table: "x"}, "(hidden), table x"},
		{Sink{Postgres: "host=h password=SECRET", Table: "x"}, "(hidden), table x"},
		{Sink{Files: "a/b"}, "a/b"},
		{Sink{Files: "s3://k:SECRET@b/p", S3SecretKey: "SECRET", S3SessionToken: "SECRET"}, "s3://b/p"},
		{Sink{Files: "https://h/c?sig=SECRET"}, "https://h/c"},
		{Sink{Webhook: "https://h/SECRET", Secret: "SECRET", Authorization: "SECRET", Headers: "A: SECRET"}, "https://h/…"},
	} {
		if got := c.sink.Destination(); got != c.want {
			t.Errorf("destination %q, want %q", got, c.want)
		}
		if b, _ := json.Marshal(c.sink.Redacted()); strings.Contains(string(b), "SECRET") {
			t.Errorf("redacted: %s", b)
		}
		if c.sink.Postgres != "" && !hasPassword(c.sink.Postgres) {
			t.Errorf("no password found in %s", c.sink.Postgres)
		}
	}
	if hasPassword("postgres://u@h:5432/d?sslmode=disable") {
		t.Error("a URL without a password has one")
	}
}

func TestCredentialsAreKeptOnlyForTheSameAddress(t *testing.T) {
	hook := Sink{Webhook: "https://a/x", Authorization: "token", Headers: "A: b", Secret: "key"}
	bucket := Sink{Files: "s3://b", S3AccessKey: "id", S3SecretKey: "key", S3SessionToken: "session"}
	for _, c := range []struct{ stored, given, want Sink }{
		{hook, Sink{}, hook},
		{hook, Sink{Webhook: "https://b/x"}, Sink{Webhook: "https://b/x", Secret: "key"}},
		{hook, Sink{Files: "f"}, Sink{Files: "f"}},
		{bucket, Sink{Files: "s3://b"}, bucket},
		{bucket, Sink{S3Endpoint: "https://e"}, Sink{Files: "s3://b", S3Endpoint: "https://e"}},
		{bucket, Sink{S3AccessKey: "other"}, Sink{Files: "s3://b", S3AccessKey: "other"}},
	} {
		if c.given.KeepSecrets(&c.stored); !reflect.DeepEqual(c.given, c.want) {
			t.Errorf("got %+v, want %+v", c.given, c.want)
		}
	}
}
