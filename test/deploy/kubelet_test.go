//go:build linux

package deploy

import (
	"cmp"
	"encoding/base64"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"testing"
)

// kubelet runs the pods of a manifest's StatefulSet.
type kubelet struct {
	manifest
	network *network
	set     *object
	pod     *podSpec
	spec    *containerSpec
	claims  map[string]string // the directory of each persistent volume
}

func newKubelet(t *testing.T, m manifest, n *network) *kubelet {
	set := m.get(t, "StatefulSet", "")
	pod := &set.Spec.Template.Spec
	if !m.get(t, "PodDisruptionBudget", "").selects(set.Spec.Template.Metadata.Labels) {
		t.Error("the PodDisruptionBudget does not select the pods")
	}
	return &kubelet{manifest: m, network: n, set: set, pod: pod, spec: &pod.Containers[0], claims: map[string]string{}}
}

// createSecret adds a Secret that the operator would create before installing the manifest.
func (k *kubelet) createSecret(name string, files map[string]string) {
	secret := &object{Kind: "Secret", Metadata: metadata{Name: name}, Data: map[string]string{}}
	for key, text := range files {
		secret.Data[key] = base64.StdEncoding.EncodeToString([]byte(text))
	}
	k.manifest = append(k.manifest, secret)
}

// startPods starts all pods at once.
func (k *kubelet) startPods(t *testing.T) (pods []*container) {
	for i := range k.set.Spec.Replicas {
		pods = append(pods, k.startPod(t, fmt.Sprint(k.set.Metadata.Name, "-", i)))
	}
	return pods
}

// startPod starts a pod at a new address, with the volumes that the pod had before.
func (k *kubelet) startPod(t *testing.T, name string) *container {
	security := k.pod.Security
	c := &container{
		name: name, address: k.network.nextAddress(), sysctls: map[string]string{}, mounts: map[string]string{},
		user: fmt.Sprintf("%d:%d", security.User, security.Group), group: strconv.Itoa(security.FSGroup),
	}
	for _, s := range security.Sysctls {
		c.sysctls[s.Name] = s.Value
	}
	if k.pod.ServiceLinks == nil || *k.pod.ServiceLinks {
		for _, service := range k.all("Service") {
			c.env = append(c.env, strings.ToUpper(strings.ReplaceAll(service.Metadata.Name, "-", "_"))+"_SERVICE_HOST=10.96.0.1")
		}
	}
	fields := map[string]string{"metadata.name": name, "status.podIP": c.address.String()}
	var references []string
	for _, e := range k.spec.Env {
		value := cmp.Or(e.Value, fields[e.From.Field.Path])
		c.env, references = append(c.env, e.Name+"="+value), append(references, "$("+e.Name+")", value)
	}
	for _, arg := range k.spec.Args {
		c.args = append(c.args, strings.NewReplacer(references...).Replace(arg))
	}
	volumes := map[string]string{}
	for _, claim := range k.set.Spec.Claims {
		volumes[claim.Metadata.Name] = k.attach(t, claim.Metadata.Name+"-"+name)
	}
	for _, v := range k.pod.Volumes {
		volumes[v.Name] = k.prepare(t, v)
	}
	for _, m := range k.spec.Mounts {
		c.mounts[m.Path] = volumes[m.Name]
	}
	c.start(t, k.network)
	return c
}

// attach returns the directory of a persistent volume. A new volume looks like an empty ext4 file
// system.
func (k *kubelet) attach(t *testing.T, claim string) string {
	dir, used := k.claims[claim]
	if !used {
		dir = newDir(t)
		k.claims[claim] = dir
		check(t, os.Mkdir(filepath.Join(dir, "lost+found"), 0o700))
	}
	if !used || k.pod.Security.Policy != "OnRootMismatch" {
		k.applyFSGroup(t, dir, 0o660)
	}
	return dir
}

// applyFSGroup gives everything on a volume to the pod's fsGroup and adds the permission bits. The
// owner does not change.
func (k *kubelet) applyFSGroup(t *testing.T, dir string, bits fs.FileMode) {
	check(t, filepath.Walk(dir, func(path string, st fs.FileInfo, err error) error {
		if err != nil || st.Mode()&fs.ModeSymlink != 0 {
			return err
		}
		mode := st.Mode() | bits
		if st.IsDir() {
			mode |= fs.ModeSetgid | 0o110
		}
		if err := os.Chown(path, -1, k.pod.Security.FSGroup); err != nil {
			return err
		}
		return os.Chmod(path, mode)
	}))
}

// prepare returns the directory of a volume.
func (k *kubelet) prepare(t *testing.T, v volume) string {
	if v.Claim != nil {
		return k.attach(t, k.get(t, "PersistentVolumeClaim", v.Claim.Name).Metadata.Name)
	}
	dir := newDir(t)
	switch {
	case v.ConfigMap != nil:
		k.project(t, dir, "ConfigMap", v.ConfigMap, v.ConfigMap.Mode)
	case v.Secret != nil:
		k.project(t, dir, "Secret", v.Secret, v.Secret.Mode)
	case v.Projected != nil:
		for _, source := range v.Projected.Sources {
			k.project(t, dir, "Secret", &source.Secret, v.Projected.Mode)
		}
	default:
		t.Fatalf("the test does not support the type of the volume %s", v.Name)
	}
	check(t, os.Symlink("..current", filepath.Join(dir, "..data")))
	k.applyFSGroup(t, dir, 0o440)
	return dir
}

// project writes the files of a ConfigMap or Secret. As in Kubernetes, they belong to root and are
// reached through two symbolic links.
func (k *kubelet) project(t *testing.T, dir, kind string, source *fileSource, mode fs.FileMode) {
	o := k.get(t, kind, cmp.Or(source.Name, source.SecretName))
	keys := map[string]string{} // by path
	for _, item := range source.Items {
		keys[item.Path] = item.Key
	}
	if len(keys) == 0 {
		for key := range o.Data {
			keys[key] = key
		}
	}
	for path, key := range keys {
		text, ok := o.Data[key]
		if !ok {
			t.Fatalf("the %s %s has no key %s", kind, o.Metadata.Name, key)
		}
		if kind == "Secret" {
			b, err := base64.StdEncoding.DecodeString(text)
			check(t, err)
			text = string(b)
		}
		writeFile(t, filepath.Join(dir, "..current", path), text, cmp.Or(mode, 0o644))
		check(t, os.Symlink(filepath.Join("..data", path), filepath.Join(dir, path)))
	}
}

// port returns the number of a port that is given by name or by number.
func (k *kubelet) port(t *testing.T, name string) int {
	for _, p := range k.spec.Ports {
		if p.Name == name {
			return p.Port
		}
	}
	port, err := strconv.Atoi(name)
	if err != nil {
		t.Fatalf("the container has no port named %q", name)
	}
	return port
}

// target returns the container port to which a port of a Service leads.
func (k *kubelet) target(t *testing.T, service *object, name string) int {
	if !service.selects(k.set.Spec.Template.Metadata.Labels) {
		t.Fatalf("the Service %s does not select the pods", service.Metadata.Name)
	}
	for _, p := range service.Spec.Ports {
		if p.Name == name {
			return k.port(t, cmp.Or(p.TargetPort, strconv.Itoa(p.Port)))
		}
	}
	t.Fatalf("the Service %s has no port named %s", service.Metadata.Name, name)
	return 0
}

// devicePorts returns the container ports behind the Service that devices connect to.
func (k *kubelet) devicePorts(t *testing.T) ports {
	service := k.get(t, "Service", k.set.Metadata.Name)
	return ports{mqtts: k.target(t, service, "mqtts"), amqps: k.target(t, service, "amqps"), https: k.target(t, service, "https")}
}

// awaitReady waits until the pods pass their liveness and readiness probes.
func (k *kubelet) awaitReady(t *testing.T, pods ...*container) {
	t.Helper()
	for _, pod := range pods {
		for _, p := range []probe{k.spec.Liveness, k.spec.Readiness} {
			pod.await(t, func() error {
				_, err := pod.get(t, k.port(t, p.Get.Port), p.Get.Path)
				return err
			})
		}
		pod.checkStartupLog(t)
	}
}
