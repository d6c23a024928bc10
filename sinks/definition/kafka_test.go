package definition

import (
	"encoding/json"
	"strings"
	"testing"
)

func parse(t *testing.T, members ...string) Sink {
	t.Helper()
	s := Sink{Name: "s", Topic: "t"}
	for _, m := range members {
		if err := json.Unmarshal([]byte("{"+m+"}"), &s); err != nil {
			t.Fatal(err)
		}
	}
	return s
}

func TestValidateNamesTheInvalidKafkaOption(t *testing.T) {
	for options, key := range map[string]string{
		`"kafka":"a:9092, [::1]:9092","format":"connect-json","columns":"n:bigint"`: "",
		`"kafkaSasl":"SCRAM-SHA-512","kafkaUser":"u"`:                               "",
		`"kafkaSasl":"PLAIN","kafkaUser":"u","kafkaCa":"pem"`:                       "",
		`"kafkaSasl":"PLAIN","kafkaUser":"u"`:                                       "kafka_tls",
		`"kafkaSasl":"PLAIN","kafkaUser":"u","kafkaCa":"none"`:                      "kafka_tls",
		`"kafkaSasl":"PLAIN","kafkaTls":true`:                                       "kafka_user",
		`"kafkaSasl":"GSSAPI"`:                                                      "kafka_sasl",
		`"kafkaPassword":"SECRET"`:                                                  "kafka_sasl",
		`"kafkaSasl":"OAUTHBEARER","kafkaToken":"SECRET","kafkaTokenUrl":"u"`:       "kafka_token",
		`"kafkaSasl":"OAUTHBEARER","kafkaExtensions":["a"]`:                         "kafka_extensions",
		`"kafka":"broker"`:                                                          "kafka",
		`"kafka":"u:SECRET@broker:9092"`:                                            "kafka",
		`"kafka":"a:9092,"`:                                                         "kafka",
		`"kafka":"local","kafkaTls":true`:                                           "kafka_tls",
		`"kafkaTopic":"__consumer_offsets"`:                                         "kafka_topic",
		`"format":"parquet"`:                                                        "format",
		`"registry":"https://r"`:                                                    "registry",
		`"columns":"n:bigint"`:                                                      "columns",
	} {
		s := parse(t, `"kafka":"broker:9093"`, options)
		if err := s.Validate(); err == nil && key != "" || err != nil && (err.Key != key || strings.Contains(err.Reason, "SECRET")) {
			t.Errorf("%s: got %v, want an error of %q", options, err, key)
		}
	}
}

func TestAKafkaPasswordIsKeptOnlyForTheSameReceiver(t *testing.T) {
	const open = `"kafka":"a:1","kafkaTls":true,"kafkaSasl":"OAUTHBEARER","kafkaUser":"u","kafkaTokenUrl":"https://a"`
	stored := parse(t, open, `"kafkaPassword":"SECRET","kafkaCert":"c","kafkaKey":"SECRET","format":"avro","registry":"https://r"`)
	for change, kept := range map[string]bool{
		`"kafkaTopic":"other"`: true, `"kafka":"b:1"`: false, `"kafkaCa":"other"`: false, `"kafkaSasl":"PLAIN"`: false,
		`"kafkaTokenUrl":"https://b"`: false, `"kafkaUser":"v"`: false, `"kafkaTls":false,"kafkaCert":"none"`: false,
	} {
		s := parse(t, open, change)
		if s.KeepSecrets(&stored); (s.KafkaPassword != "") != kept || s.Kafka != stored.Kafka && s.KafkaKey != "" {
			t.Errorf("%s: the password is %q and the key is %q", change, s.KafkaPassword, s.KafkaKey)
		}
	}
	s := parse(t)
	s.KeepSecrets(&stored)
	got, _ := json.Marshal(s)
	if want, _ := json.Marshal(stored); string(got) != string(want) {
		t.Errorf("a definition without a destination became %s, want %s", got, want)
	}
	stored.Registry = "https://u:SECRET@r"
	if shown, _ := json.Marshal(stored.Redacted()); strings.Contains(string(shown), "SECRET") {
		t.Errorf("redacted: %s", shown)
	}
}

func TestAKafkaSinkOfVersion6ReadsBack(t *testing.T) {
	const stored = `{"version":6,"id":"abc","definition":{"name":"s","topic":"t","format":"avro","kafka":"b:1","kafkaTopic":"u","registry":"https://r"},` +
		`"sealed":"AQI=","kind":"kafka","destination":"b:1, topic u","created":"2030-01-02T03:04:05Z",` +
		`"fields":[{"column":"a-b","type":"bigint","avro":"a_b"}],"ownLog":true}`
	s, err := DecodeStored([]byte(stored))
	if err != nil {
		t.Fatal(err)
	}
	if again, _ := json.Marshal(s); string(again) != stored || s.Definition.Destination() != s.Destination {
		t.Errorf("got %s", again)
	}
}
