package resource

import (
	"cmp"
	"crypto/sha256"
	"encoding/hex"
	"slices"
)

// Kind is a kind of resource.
type Kind string

// The kinds of resources.
const (
	Topic      Kind = "topic"
	Type       Kind = "type"
	Webhook    Kind = "webhook"
	Route      Kind = "route"
	Enrichment Kind = "enrichment"
	Routing    Kind = "routing" // the switches of all routes, such as the fallback
	Pipeline   Kind = "pipeline"
	Sink       Kind = "sink"
	Alarm      Kind = "alarm"
	Dashboard  Kind = "dashboard"
	MQTTRule   Kind = "mqtt-rule"
	SensorRule Kind = "sensor-rule"
)

// Kinds returns all kinds. A kind comes after those that it usually reads.
func Kinds() []Kind {
	return []Kind{Topic, Type, Webhook, Route, Enrichment, Routing, Pipeline, Sink, Alarm, Dashboard, MQTTRule, SensorRule}
}

// Noun returns what a sentence calls the kind.
func (k Kind) Noun() string {
	return cmp.Or(map[Kind]string{Alarm: "alarm rule", MQTTRule: "MQTT rule", SensorRule: "sensor rule"}[k], string(k))
}

// Named returns the reference to a resource of the kind.
func (k Kind) Named(name string) Ref { return Ref{k, name} }

// Ref identifies a resource.
type Ref struct {
	Kind Kind   `json:"kind"`
	Name string `json:"name"`
}

// ID returns the form for flags and keys, such as alarm/too-hot.
func (r Ref) ID() string { return string(r.Kind) + "/" + r.Name }

// Title returns the form for sentences, such as "alarm rule too-hot".
func (r Ref) Title() string { return r.Kind.Noun() + " " + r.Name }

// Compare orders references by [Kinds], and then by name.
func (r Ref) Compare(other Ref) int {
	return cmp.Or(slices.Index(Kinds(), r.Kind)-slices.Index(Kinds(), other.Kind), cmp.Compare(r.Name, other.Name))
}

// Resource is one version of a resource. It must not be changed once it is shared.
type Resource struct {
	Ref
	// ETag changes when somebody edits the resource. It is empty unless a hub has stored the resource.
	ETag string `json:"etag"`
	// YAML is the resource's file. Equal definitions have equal text. The text leaves out defaults, and has
	// a [Variable] in place of each secret.
	YAML  string `json:"yaml,omitempty"`
	Files []File `json:"files,omitempty"`
	// Problem says why YAML is not the whole definition, as when the stored form is damaged.
	Problem string `json:"problem,omitempty"`
	// Secrets has the secrets by their keys in YAML. It is nil if they are unknown.
	Secrets map[string]string `json:"-"`
	// Uses is a function because it may compile queries, for which a transaction has no time. It may be nil.
	Uses func() Uses `json:"-"`
}

// File is a file that a resource's YAML names, such as a query.
type File struct {
	Name string `json:"name"` // relative to the YAML file, with slashes
	Text string `json:"text,omitempty"`
	// Sum stands for large content, such as a picture, which has an API route of its own.
	Sum string `json:"sum,omitempty"`
}

// Sum returns a short hash, for an ETag or a [File].
func Sum(content []byte) string {
	sum := sha256.Sum256(content)
	return hex.EncodeToString(sum[:12])
}

// Origin says where a resource came from. The zero value stands for a command, the console or the API.
type Origin struct {
	// Folder is the name of the folder that has applied the resource last.
	Folder string `json:"folder,omitempty"`
	// Edited says that somebody has changed the resource since that folder was applied.
	Edited bool `json:"edited,omitempty"`
	// Configured says that the configuration of a node has the resource.
	Configured bool `json:"configured,omitempty"`
}
