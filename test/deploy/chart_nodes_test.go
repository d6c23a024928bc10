//go:build linux

package deploy

import (
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/gemello/gemello/internal/pki"
)

func TestChartRunsOneNodeByDefault(t *testing.T) {
	needSandbox(t)
	k := newKubelet(t, render(t, ""), newNetwork(t, ipv4))
	pod := k.startPods(t)[0]
	k.awaitReady(t, pod)
	d := newDevice(t, pod, k.devicePorts(t))
	d.checkTelemetry(t, "before the restart", pod, pod)
	check(t, pod.process.Stop(timeout))

	// Some storage drivers apply fsGroup on every mount, whatever the pod asks for.
	data := pod.mounts["/data"]
	k.applyFSGroup(t, data, 0o660)
	pod = k.startPod(t, pod.name)
	k.awaitReady(t, pod)
	d.checkTelemetry(t, "after the restart", pod, pod)
	pod.awaitOutput(t, "before the restart", "tail", "--from", "start", "--follow=false", "--values")

	for name, want := range map[string]fs.FileMode{".": 0o775, "admin.token": 0o600, "pki/ca.key": 0o600, "log": 0o700, "cores": 0o700} {
		st, err := os.Stat(filepath.Join(data, name))
		check(t, err)
		if got := st.Mode().Perm(); got != want {
			t.Errorf("%s has mode %04o, want %04o", name, got, want)
		}
	}
}

// The hub has only loopback names, as in a trial on a laptop. The node must still accept connections
// on the pod's address.
func TestChartRunsOneNodeWithExistingSecrets(t *testing.T) {
	needSandbox(t)
	need(t, "kcat")
	k := newKubelet(t, render(t, `
hostnames: ["::1", localhost]
hubKey: {existingSecret: own, existingSecretKey: key}
embeddedLog: {existingSecret: own}
config:
  limits: {connections: 2000000}
  log: {partitions: 2}
`), newNetwork(t, ipv6))
	k.createSecret("own", map[string]string{"key": randomKey(), "users": "reader:correct-horse read:*\n"})
	pod := k.startPods(t)[0]
	k.awaitReady(t, pod)
	pod.awaitOutput(t, "Endpoint=sb://[::1]/;", "connection-string", "--events")

	port := k.target(t, k.get(t, "Service", "gemello-nodes"), "kafka")
	topics := run(t, "kcat", "-L", "-m", "60", "-b", hostPort(pod.address, port), "-X", "security.protocol=SASL_PLAINTEXT",
		"-X", "sasl.mechanism=SCRAM-SHA-256", "-X", "sasl.username=reader", "-X", "sasl.password=correct-horse")
	for _, want := range []string{"at gemello-0.gemello-nodes.iot.svc:9092", `"gemello.events" with 2 partitions`} {
		if !strings.Contains(topics, want) {
			t.Errorf("the output of kcat does not contain %q:\n%s", want, topics)
		}
	}
}

func TestChartRunsAClusterOnIPv6(t *testing.T) {
	needSandbox(t)
	n := newNetwork(t, ipv6)
	k := newKubelet(t, render(t, `
replicaCount: 3
kafka:
  brokers: ["kafka:9092"]
  tls: {enabled: true, caSecret: kafka-ca}
  sasl: {mechanism: SCRAM-SHA-512, user: hub, password: correct-horse}
tls: {existingSecret: certificate, caKey: ca.crt}
files: {sharedVolume: {enabled: true}}
serviceMonitor: {enabled: true}
`), n)
	dir := newDir(t)
	_, err := pki.Open(pki.Options{Dir: dir, Names: []string{hostname, "kafka"}})
	check(t, err)
	ca, cert, key, users := filepath.Join(dir, "ca.pem"), filepath.Join(dir, "server.pem"), filepath.Join(dir, "server.key"), filepath.Join(dir, "users")
	k.createSecret("kafka-ca", map[string]string{"ca.crt": readFile(t, ca)})
	k.createSecret("certificate", map[string]string{"ca.crt": readFile(t, ca), "tls.crt": readFile(t, cert), "tls.key": readFile(t, key)})
	writeFile(t, users, "hub:correct-horse\n", 0o600)
	n.startKafka(t, "--auth", users, "--tls-cert", cert, "--tls-key", key)

	pods := k.startPods(t)
	k.awaitReady(t, pods...)
	awaitCluster(t, pods...)
	d := newDevice(t, pods[0], k.devicePorts(t))
	d.checkTelemetry(t, "hello", pods[1], pods[2])
	d.checkUpload(t, pods)

	monitor, scraped := k.get(t, "ServiceMonitor", ""), 0
	for _, service := range k.all("Service") {
		if endpoint := monitor.Spec.Endpoints[0]; monitor.selects(service.Metadata.Labels) {
			pods[0].checkMetrics(t, k.target(t, service, endpoint.Port), endpoint.Path)
			scraped++
		}
	}
	if scraped != 1 {
		t.Errorf("the ServiceMonitor selects %d Services, want 1", scraped)
	}

	// A pod that loses its volume returns under its old name, so no node is reported as gone.
	pods[1].process.Kill()
	delete(k.claims, "data-"+pods[1].name)
	pods[1] = k.startPod(t, pods[1].name)
	k.awaitReady(t, pods...)
	awaitCluster(t, pods...)
	d.checkTelemetry(t, "after the loss", pods[1], pods[0])
	pods[1].awaitOutput(t, d.id+"/a.txt", "file", "list")
}
