package sparkplug

import (
	"errors"
	"fmt"
	"strconv"
	"strings"
)

// TopicProperty is the message property that has the MQTT topic.
const TopicProperty = "topic"

const (
	namespace = "spBv1.0/"
	state     = "STATE"
	// maxTopic limits a topic in bytes, because each event and each stored birth repeats the topic.
	maxTopic = 1024
)

// ErrOtherTopic means that a topic does not belong to Sparkplug B.
var ErrOtherTopic = errors.New("the topic does not belong to Sparkplug B")

// Topic is the topic of a Sparkplug message.
type Topic struct {
	Type     string // such as NBIRTH, DDATA or STATE
	Group    string
	EdgeNode string
	Device   string // empty in the messages of the edge node itself
	Host     string // the host application; set only for STATE, which has none of the other IDs
}

// ParseTopic reads an MQTT topic. It also accepts STATE/HOST, the topic of Sparkplug 2.2.
func ParseTopic(topic string) (Topic, error) {
	rest, inNamespace := strings.CutPrefix(topic, namespace)
	if host, ok := strings.CutPrefix(rest, state+"/"); ok && host != "" && !strings.Contains(host, "/") && len(topic) <= maxTopic {
		return Topic{Type: state, Host: host}, nil
	}
	if !inNamespace {
		return Topic{}, ErrOtherTopic
	}
	if len(topic) > maxTopic {
		return Topic{}, fmt.Errorf("the Sparkplug topic has %d bytes, and the limit is %d", len(topic), maxTopic)
	}
	var t Topic
	var hasDevice, valid bool
	t.Group, rest, _ = strings.Cut(rest, "/")
	t.Type, rest, _ = strings.Cut(rest, "/")
	t.EdgeNode, t.Device, hasDevice = strings.Cut(rest, "/")
	switch t.Type {
	case "NBIRTH", "NDATA", "NCMD", "NDEATH":
		valid = !hasDevice
	case "DBIRTH", "DDATA", "DCMD", "DDEATH":
		valid = t.Device != "" && !strings.Contains(t.Device, "/")
	}
	if !valid || t.Group == "" || t.EdgeNode == "" {
		return Topic{}, fmt.Errorf("the topic %q is not valid in Sparkplug B; expected spBv1.0/GROUP/NDATA/NODE or spBv1.0/GROUP/DDATA/NODE/DEVICE, or the same with BIRTH, CMD or DEATH in place of DATA", topic)
	}
	return t, nil
}

// IsBirth reports whether the message defines names.
func (t *Topic) IsBirth() bool { return t.Type == "NBIRTH" || t.Type == "DBIRTH" }

// IsState reports whether the message is the state of a host application, which is text.
func (t *Topic) IsState() bool { return t.Type == state }

// Scope identifies the messages that share a birth. It includes the sender, which is the key of the
// record, so that no device of the hub can define the aliases of another device.
type Scope struct {
	Sender string
	Path   string // GROUP/NODE/DEVICE
}

// Scope returns the scope of a message with this topic.
func (t *Topic) Scope(sender string) Scope {
	return Scope{sender, t.Group + "/" + t.EdgeNode + "/" + t.Device}
}

// appendMembers begins the JSON object of an event.
func (t *Topic) appendMembers(dst []byte) []byte {
	dst = strconv.AppendQuote(append(dst, `{"messageType":`...), t.Type)
	if t.IsState() {
		return appendID(dst, `,"hostId":`, t.Host)
	}
	dst = appendID(dst, `,"groupId":`, t.Group)
	dst = appendID(dst, `,"edgeNodeId":`, t.EdgeNode)
	return appendID(dst, `,"edgeDeviceId":`, t.Device)
}

func appendID(dst []byte, member, id string) []byte {
	if dst = append(dst, member...); id == "" {
		return append(dst, "null"...)
	}
	return appendString(dst, id)
}
