package hub

import (
	"testing"
	"time"

	"github.com/gemello/gemello/hub/config"
)

func TestManyPartitionsOnKafkaWaitLongerByDefault(t *testing.T) {
	kafka := []string{"kafka:9092"}
	for _, c := range []struct {
		kafka      []string
		partitions int
		origin     string
		millis     int64
	}{{kafka, 64, "", 160}, {kafka, 64, "--log.sync_wait", 20}, {kafka, 32, "", 20}, {nil, 64, "", 20}} {
		cfg := &config.Config{Origin: map[string]string{"log.sync_wait": c.origin}}
		cfg.Log.Kafka, cfg.Log.Partitions, cfg.Log.SyncWait = c.kafka, c.partitions, config.Duration(20*time.Millisecond)
		if got := syncWait(cfg); got.Milliseconds() != c.millis {
			t.Errorf("%+v: got %v", c, got)
		}
	}
}
