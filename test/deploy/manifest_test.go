//go:build linux

package deploy

import (
	"errors"
	"io"
	"os"
	"strings"
	"testing"

	"go.yaml.in/yaml/v3"
)

// manifest is a list of Kubernetes objects.
type manifest []*object

// object has the fields that the tests read, for all kinds of object.
type object struct {
	Kind      string
	Metadata  metadata
	Immutable bool
	Data      map[string]string
	Spec      struct {
		// The selector of a Service is a map of labels. Other kinds nest that map in matchLabels.
		Selector map[string]any
		Ports    []struct {
			Name       string
			Port       int
			TargetPort string `yaml:"targetPort"`
		}

		Replicas int
		Template struct {
			Metadata metadata
			Spec     podSpec
		}
		Claims []object `yaml:"volumeClaimTemplates"`

		Endpoints []struct{ Port, Path string } // of a ServiceMonitor
		Groups    []any                         // of a PrometheusRule
	}
}

type metadata struct {
	Name        string
	Labels      map[string]string
	Annotations map[string]string
}

type podSpec struct {
	ServiceLinks *bool `yaml:"enableServiceLinks"`
	Security     struct {
		User    int    `yaml:"runAsUser"`
		Group   int    `yaml:"runAsGroup"`
		FSGroup int    `yaml:"fsGroup"`
		Policy  string `yaml:"fsGroupChangePolicy"`
		Sysctls []struct{ Name, Value string }
	} `yaml:"securityContext"`
	Containers []containerSpec
	Volumes    []volume
}

type containerSpec struct {
	Args []string
	Env  []struct {
		Name, Value string
		From        struct {
			Field struct {
				Path string `yaml:"fieldPath"`
			} `yaml:"fieldRef"`
		} `yaml:"valueFrom"`
	}
	Ports []struct {
		Name string
		Port int `yaml:"containerPort"`
	}
	Liveness  probe `yaml:"livenessProbe"`
	Readiness probe `yaml:"readinessProbe"`
	Mounts    []struct {
		Name string
		Path string `yaml:"mountPath"`
	} `yaml:"volumeMounts"`
}

type probe struct {
	Get struct{ Path, Port string } `yaml:"httpGet"`
}

type volume struct {
	Name      string
	ConfigMap *fileSource `yaml:"configMap"`
	Secret    *fileSource
	Projected *struct {
		Mode    os.FileMode `yaml:"defaultMode"`
		Sources []struct{ Secret fileSource }
	}
	Claim *struct {
		Name string `yaml:"claimName"`
	} `yaml:"persistentVolumeClaim"`
}

// fileSource refers to a ConfigMap or a Secret.
type fileSource struct {
	Name       string
	SecretName string      `yaml:"secretName"`
	Mode       os.FileMode `yaml:"defaultMode"`
	Items      []struct{ Key, Path string }
}

func parseManifest(t *testing.T, text string) manifest {
	var m manifest
	for decoder := yaml.NewDecoder(strings.NewReader(text)); ; {
		o := new(object)
		err := decoder.Decode(o)
		if errors.Is(err, io.EOF) {
			return m
		}
		check(t, err)
		m = append(m, o)
	}
}

// all returns the objects of a kind.
func (m manifest) all(kind string) (found manifest) {
	for _, o := range m {
		if o.Kind == kind {
			found = append(found, o)
		}
	}
	return found
}

// get returns the only object of a kind that has the name. An empty name matches every object.
func (m manifest) get(t *testing.T, kind, name string) *object {
	t.Helper()
	var found manifest
	for _, o := range m.all(kind) {
		if name == "" || o.Metadata.Name == name {
			found = append(found, o)
		}
	}
	if len(found) != 1 {
		t.Fatalf("the manifest has %d objects of kind %s named %q, want 1", len(found), kind, name)
	}
	return found[0]
}

// selects reports whether the object's selector matches the labels.
func (o *object) selects(labels map[string]string) bool {
	selector := o.Spec.Selector
	if nested, ok := selector["matchLabels"].(map[string]any); ok {
		selector = nested
	}
	for name, value := range selector {
		if labels[name] != value {
			return false
		}
	}
	return len(selector) > 0
}
