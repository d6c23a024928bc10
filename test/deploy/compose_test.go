//go:build linux

package deploy

import (
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"strconv"
	"strings"
	"testing"

	"go.yaml.in/yaml/v3"
)

// The nodes run as under Podman, which sets no sysctl of its own. The test connects to them
// directly, from outside the subnet of the load balancer.
func TestComposeFileRunsACluster(t *testing.T) {
	needSandbox(t)
	var compose struct {
		Services map[string]struct {
			Command, Secrets, Volumes []string
			Environment, Sysctls      map[string]string
		}
	}
	check(t, yaml.Unmarshal([]byte(readFile(t, "../../deploy/compose.yaml")), &compose))
	n := newNetwork(t, ipv4)
	n.startKafka(t)
	key := filepath.Join(newDir(t), "hub.key")
	writeFile(t, key, randomKey(), 0o644)

	var nodes []*container
	volumes := map[string]string{}
	for _, name := range []string{"node1", "node2", "node3"} {
		service := compose.Services[name]
		c := &container{name: name, address: n.nextAddress(), user: instruction(t, "USER"), args: service.Command, sysctls: service.Sysctls, mounts: map[string]string{}}
		for variable, value := range service.Environment {
			c.env = append(c.env, variable+"="+value)
		}
		for _, secret := range service.Secrets {
			c.mounts["/run/secrets/"+secret] = key
		}
		for _, mount := range service.Volumes {
			volume, path, _ := strings.Cut(mount, ":")
			if volumes[volume] == "" {
				volumes[volume] = newNamedVolume(t, path)
			}
			c.mounts[path] = volumes[volume]
		}
		n.hosts += fmt.Sprintln(c.address, name)
		nodes = append(nodes, c)
	}
	for _, c := range nodes {
		c.start(t, n)
	}

	health := regexp.MustCompile(`(?s)httpchk GET (\S+).* check port (\d+)`).FindStringSubmatch(readFile(t, "../../deploy/haproxy.cfg"))
	if health == nil {
		t.Fatal("haproxy.cfg has no health check")
	}
	port, err := strconv.Atoi(health[2])
	check(t, err)
	for _, c := range nodes {
		c.await(t, func() error {
			_, err := c.get(t, port, health[1])
			return err
		})
	}
	awaitCluster(t, nodes...)
	d := newDevice(t, nodes[0], ports{mqtts: 8883, amqps: 5671, https: 443})
	d.checkTelemetry(t, "hello", nodes[1], nodes[2])
	d.checkUpload(t, nodes)
}

// newNamedVolume returns an empty directory. Like a new volume, it has the owner of its mount point
// in the image, and belongs to root if the image has no such directory.
func newNamedVolume(t *testing.T, path string) string {
	dir := newDir(t)
	copied := regexp.MustCompile(`(?m)^COPY .*--chown=(\d+):\d+ .* ` + path + `$`).FindStringSubmatch(readFile(t, "../../Containerfile"))
	if copied != nil {
		owner, err := strconv.Atoi(copied[1])
		check(t, err)
		check(t, os.Chown(dir, owner, owner))
	}
	return dir
}
