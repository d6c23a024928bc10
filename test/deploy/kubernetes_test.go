//go:build linux

package deploy

import (
	"crypto/rand"
	"strings"
	"testing"
)

func randomKey() string {
	key := make([]byte, 32)
	rand.Read(key)
	return string(key)
}

func TestKubernetesManifestRunsACluster(t *testing.T) {
	needSandbox(t)
	// The log that stands in for Kafka has one broker. Nothing else in the manifest is changed.
	text := strings.Replace(readFile(t, "../../deploy/kubernetes.yaml"), "replication: 3, min_insync: 2", "replication: 1, min_insync: 1", 1)
	for name, family := range map[string]string{"IPv4": ipv4, "IPv6": ipv6} {
		t.Run(name, func(t *testing.T) {
			n := newNetwork(t, family)
			n.startKafka(t)
			k := newKubelet(t, parseManifest(t, text), n)
			k.createSecret("gemello-key", map[string]string{"hub.key": randomKey()})
			pods := k.startPods(t)
			k.awaitReady(t, pods...)
			awaitCluster(t, pods...)
			newDevice(t, pods[0], k.devicePorts(t)).checkTelemetry(t, "hello", pods[1], pods[2])

			pods[0].checkMetrics(t, k.target(t, k.get(t, "Service", "gemello-nodes"), "metrics"), "/metrics")
			pods[0].checkMetrics(t, k.port(t, k.set.Spec.Template.Metadata.Annotations["prometheus.io/port"]), "/metrics")
		})
	}
}
