package topiccmd_test

import (
	"bytes"
	"encoding/base64"
	"strings"
	"testing"

	"github.com/gemello/gemello/cmd/gemello/cli"
	"github.com/gemello/gemello/cmd/gemello/cmdtest"
	"github.com/gemello/gemello/features/delivery/sinkapi"
	"github.com/gemello/gemello/hub/config/configtest"
	"github.com/gemello/gemello/persistence/eventlog"
	"github.com/gemello/gemello/persistence/logtest"
	"github.com/gemello/gemello/persistence/schemas/schemastest"
)

func TestKafkaSinks(t *testing.T) {
	t.Parallel()
	n := cmdtest.StartNode(t, t.TempDir(), "--routing.private_webhooks")
	source := cmdtest.NewNumberedTopic(t, n.Info.Kafka, "a", 2)
	source.Write(t, 4, 0)
	apply := func(t *testing.T, code int, want, args string) {
		t.Helper()
		n.Prints(t, code, want, append([]string{"sink", "apply"}, strings.Fields(args)...)...)
	}
	delivered := func(rows int64) func(sinkapi.Status) bool {
		return func(s sinkapi.Status) bool { return s.Delivered == rows }
	}

	t.Run("to another cluster as Avro", func(t *testing.T) {
		log, server := logtest.Start(t, logtest.Options{})
		if err := log.EnsureTopics(t.Context(), eventlog.TopicSpec{Name: "a", Partitions: 1}); err != nil {
			t.Fatal(err)
		}
		registry := schemastest.Start(t)
		withPassword := strings.Replace(registry.URL, "//", "//u:SECRET@", 1)
		args := "avro --topic a --kafka " + server.Addr() + " --format avro"
		apply(t, cli.ExitFailed, "needs a Schema Registry", args)
		apply(t, cli.ExitUsage, "--registry contains a secret", args+" --registry "+withPassword)
		apply(t, cli.ExitDone, "created", args+" --registry @"+configtest.File(t, "url", withPassword))
		s := n.AwaitSink(t, "avro", "four rows", delivered(4))
		if got := registry.Authorization.Load(); got != "Basic "+base64.StdEncoding.EncodeToString([]byte("u:SECRET")) || s.Definition.Registry != registry.URL {
			t.Errorf("the registry got %q, and the sink shows %q", got, s.Definition.Registry)
		}
		apply(t, cli.ExitDone, "unchanged", "avro --topic a")
		if r, _, err := log.LastByKey(t.Context(), "a", 0, nil); err != nil || !bytes.HasPrefix(r.Value, []byte{0, 0, 0, 0, 1, 2}) {
			t.Errorf("the last record is %+v, %v", r, err)
		}
	})

	t.Run("within the own log", func(t *testing.T) {
		for _, topic := range []string{"b", "c", "guarded"} {
			cmdtest.NewNumberedTopic(t, n.Info.Kafka, topic, 1)
		}
		n.Must(t, "sink", "apply", "act", "--topic", "guarded", "--action", "twin")
		n.Must(t, "pipeline", "apply", "p", "--query", "SELECT * INTO d FROM c")
		apply(t, cli.ExitDone, "created", "first --topic a --kafka-topic b --kafka "+n.Info.Kafka[0])
		apply(t, cli.ExitDone, "created", "second --topic b --kafka-topic c --kafka local")
		n.AwaitSink(t, "second", "four rows", delivered(4))
		for _, address := range []string{"local", n.Info.Kafka[0]} {
			for args, want := range map[string]string{
				"--topic a":                              "the sink reads that topic",
				"--topic a --kafka-topic gemello.events": "reserved for the hub",
				"--topic a --kafka-topic guarded":        "controls devices",
				"--topic a --kafka-topic d":              "a pipeline or a route writes",
				"--topic a --kafka-topic missing":        "has no topic missing",
				"--topic d --kafka-topic a":              "(d to a to b to c to d)",
			} {
				apply(t, cli.ExitFailed, want, "bad --kafka "+address+" "+args)
			}
		}
		n.Must(t, "sink", "apply", "later", "--topic", "b", "--action", "twin")
		source.Write(t, 1, 0)
		n.AwaitSink(t, "first", "the refusal", func(s sinkapi.Status) bool { return strings.Contains(s.Cause, "controls devices") })
	})
}
