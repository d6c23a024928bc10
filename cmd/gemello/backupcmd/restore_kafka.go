package backupcmd

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/gemello/gemello/actors"
	"github.com/gemello/gemello/cmd/gemello/cli"
	"github.com/gemello/gemello/hub"
	"github.com/gemello/gemello/hub/config"
	"github.com/gemello/gemello/hub/datadir"
	"github.com/gemello/gemello/internal/shellword"
	"github.com/gemello/gemello/persistence/eventlog"
)

// kafkaSource says which log of several nodes a backup is restored into: by the settings that
// the nodes have for it.
type kafkaSource struct{ cli.ConfigSource }

func newKafkaSource(a *cli.App, cmd *cobra.Command) *kafkaSource {
	s := &kafkaSource{cli.ConfigSource{App: a}}
	fs := cmd.Flags()
	fs.StringVar(&s.File, "config", "", "read the backup.s3 keys, or with --kafka the log settings, from this configuration file")
	fs.StringSliceVar(&s.Kafka, "kafka", nil, "restore into the Kafka cluster or \"gemello log\" process at these addresses instead of a data directory")
	s.Flags = cli.ConfigFlags(fs, config.Default(), func(path string) bool {
		switch path {
		case "log.kafka", "log.replication", "log.min_insync", "log.retention":
			return true
		}
		return strings.HasPrefix(path, "log.tls.") || strings.HasPrefix(path, "log.sasl.")
	})
	return s
}

// load returns the configuration; nil: the hub gets a log of its own.
func (s *kafkaSource) load() (*config.Config, error) {
	if s.Kafka == nil && s.Flags["log.kafka"].Texts == nil {
		if given := s.Args(); len(given) > 0 {
			name, _, _ := strings.Cut(given[0], "=")
			return nil, config.Usagef("restore: %s requires --kafka", name)
		}
		return nil, nil
	}
	c, err := s.ConfigSource.Load()
	if err == nil && len(c.Log.Kafka) == 0 {
		err = c.Bad("log.kafka", "", "broker addresses as host:port", "")
	}
	return c, err
}

const (
	// kafkaTimeout bounds how long a restore waits for the first answer.
	kafkaTimeout = 30 * time.Second
	// cleanupTimeout bounds the deletion of what a failed restore has made.
	cleanupTimeout = 15 * time.Second
)

// openKafka connects to a log without topics of the hub.
func (t *RestoreTarget) openKafka(ctx context.Context) error {
	options, err := hub.RemoteLog(t.Kafka, t.Network, t.Logger)
	if err != nil {
		return err
	}
	options.ClientID = "gemello-restore"
	wait, cancel := context.WithTimeout(ctx, kafkaTimeout)
	defer cancel()
	log, err := eventlog.Open(wait, options)
	if err != nil {
		return config.Usagef("restore: %v", err)
	}
	err = t.checkNoHub(wait, log)
	if err == nil {
		err = t.Plan.CheckSources(wait, log)
	}
	if err != nil {
		log.Close()
		return err
	}
	t.log = log
	return nil
}

func (t *RestoreTarget) topicNames() (names []string) {
	for _, spec := range eventlog.HubTopics(t.Header.Hub, t.Header.Partitions, eventlog.HubTopicOptions{}) {
		names = append(names, spec.Name)
	}
	return append(names, t.Plan.OwnedTopics()...)
}

func (t *RestoreTarget) checkNoHub(ctx context.Context, log *eventlog.Log) error {
	h, at := t.Header, strings.Join(t.Kafka.Log.Kafka, ",")
	// Nothing would ever delete the snapshots of the earlier hub.
	names := append(t.topicNames(), eventlog.HubTopic(h.Hub, eventlog.TopicSnapshots))
	if t.Plan.Change != nil {
		// A hub creates these topics on demand, and could not use them with the old number of partitions.
		own := eventlog.NamesOf(h.Hub)
		names = append(append(names, own.TwinHistory, eventlog.HubTopic(h.Hub, eventlog.TopicBirths)), own.Shuffles[:]...)
	}
	topics, err := log.Topics(ctx, names...)
	if err != nil {
		return err
	}
	for _, name := range names {
		if _, err := topics.Info(name); errors.Is(err, eventlog.ErrNoTopic) {
			continue
		} else if err != nil {
			return err
		}
		return config.Usagef("restore: the topic %s already exists at %s; use another Kafka cluster or, if no hub uses them, delete %s", name, at, actors.TopicsToDelete(h.Hub))
	}
	return nil
}

// removeTopics deletes what a restore that failed has made: nothing was there before.
func (t *RestoreTarget) removeTopics(ctx context.Context) error {
	log, h := t.log, t.Header
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), cleanupTimeout)
	defer cancel()
	// The settings go last, because they keep nodes from starting on whatever is left of the other topics.
	settings := eventlog.NamesOf(h.Hub).Settings
	err := log.DeleteTopics(ctx, slices.DeleteFunc(t.topicNames(), func(name string) bool { return name == settings })...)
	if err == nil {
		err = log.DeleteTopics(ctx, settings)
	}
	if err != nil {
		return fmt.Errorf("cannot remove the topics of the failed restore: %w; use a Kafka tool to delete %s", err, actors.TopicsToDelete(h.Hub))
	}
	return nil
}

// startNodes says how nodes of a restored hub are started. common has the flags that describe the hub.
func (s *kafkaSource) startNodes(c *config.Config, common []string, dir string, hasKey bool) string {
	common = append(common, s.Args()...)
	if s.Kafka != nil {
		common = append(common, "--kafka", strings.Join(c.Log.Kafka, ","))
	}
	serve := func(dir string, key ...string) shellword.Command {
		return shellword.Gemello("serve", "--data", dir, "--cluster.listen", "HOST:PORT").With(key...).With(common...)
	}

	first, other := serve(dir, "--secrets.key_file", "KEY"), serve("DIR", "--secrets.key_file", "KEY")
	if hasKey {
		first, other = serve(dir), serve("DIR", "--secrets.key_file", dir+"/"+datadir.HubKeyFile)
	}
	if dir == "" {
		return fmt.Sprintf("restored; to start each node, run: %s\n", other)
	}
	return fmt.Sprintf("restored; to start the first node, run: %s\nto start the other nodes, run: %s\n", first, other)
}
