package definition

import (
	"cmp"
	"reflect"
	"strings"
)

// The kinds of sink. Each is also the name of the option that selects the kind.
const (
	KindPostgres = "postgres"
	KindFiles    = "files"
	KindWebhook  = "webhook"
	KindEmail    = "email"
	KindAction   = "action"
	KindMQTT     = "mqtt"
	KindKafka    = "kafka"
)

// The values of From other than a time or a duration.
const (
	FromStart = "start"
	FromNow   = "now"
)

// Kind returns the kind of the sink, or "" if no kind is selected.
func (s *Sink) Kind() string {
	if kinds := s.kinds(); len(kinds) > 0 {
		return kinds[0]
	}
	return ""
}

// kinds returns all kinds that the definition selects. A valid definition selects exactly one.
func (s *Sink) kinds() (kinds []string) {
	for _, o := range s.Options() {
		if o.selectsKind() && o.IsSet() {
			kinds = append(kinds, o.Key)
		}
	}
	return kinds
}

// ReachesDevices reports whether the sink's rows can control devices, so that its topic must be guarded.
func (s *Sink) ReachesDevices() bool { return s.Action != "" || s.MQTT != "" }

// MQTTFirstLevel returns the first level of an MQTT sink's topic, which has no placeholder. ok is false
// for other kinds of sink.
func (s *Sink) MQTTFirstLevel() (level string, ok bool) {
	level, _, _ = strings.Cut(s.MQTT, "/")
	return level, s.MQTT != ""
}

// WithDefaults returns the definition with the default values of the options that are not set.
func (s Sink) WithDefaults() Sink {
	switch s.Kind() {
	case KindPostgres:
		s.Table = cmp.Or(s.Table, s.Topic)
	case KindFiles:
		s.Format, s.Every, s.FileSize = cmp.Or(s.Format, "parquet"), cmp.Or(s.Every, "5m"), cmp.Or(s.FileSize, "128MiB")
	case KindAction:
		s.From = cmp.Or(s.From, FromNow)
	case KindMQTT:
		s.From, s.QoS = cmp.Or(s.From, FromNow), cmp.Or(s.QoS, "1")
	case KindKafka:
		s.KafkaTopic, s.Format, s.KafkaTLS = cmp.Or(s.KafkaTopic, s.Topic), cmp.Or(s.Format, FormatJSON), s.usesKafkaTLS()
	}
	if s.Alarms {
		s.From = cmp.Or(s.From, FromNow)
	}
	s.From = cmp.Or(s.From, FromStart)
	return s
}

// WithoutDefaults returns the shortest definition that means the same.
func (s Sink) WithoutDefaults() Sink {
	s = s.WithDefaults()
	whole := s
	for _, o := range s.Options() {
		if before := s; o.IsSet() {
			reflect.ValueOf(o.Value).Elem().SetZero()
			if !reflect.DeepEqual(s.WithDefaults(), whole) {
				s = before
			}
		}
	}
	// These defaults are not stored.
	for value, usual := range map[*string]string{&s.Rate: DefaultRate, &s.MaxAge: DefaultMaxAge, &s.S3Addressing: "auto"} {
		if *value == usual && s.MQTT == "" {
			*value = ""
		}
	}
	return s
}

// Option is a field of a definition, other than its name.
type Option struct {
	Key    string // in the configuration file, such as file_size
	Usage  string
	Secret bool
	Kinds  []string // that have the option; nil: all kinds
	Value  any      // points to the field: *string, *[]string or *bool
}

// Options returns the options of s in the order of its fields.
func (s *Sink) Options() []Option {
	var all []Option
	for field, value := range reflect.ValueOf(s).Elem().Fields() {
		if field.Name == "Name" {
			continue
		}
		o := Option{Key: field.Tag.Get("yaml"), Usage: field.Tag.Get("usage"), Secret: field.Tag.Get("sealed") != "", Value: value.Addr().Interface()}
		if kinds := field.Tag.Get("kinds"); kinds != "" {
			o.Kinds = strings.Split(kinds, ",")
		}
		all = append(all, o)
	}
	return all
}

// Flag returns the name of the option's flag, such as file-size.
func (o Option) Flag() string { return strings.ReplaceAll(o.Key, "_", "-") }

// IsSet reports whether the option has a value.
func (o Option) IsSet() bool {
	if list, ok := o.Value.(*[]string); ok {
		return len(*list) > 0
	}
	return !reflect.ValueOf(o.Value).Elem().IsZero()
}

func (o Option) selectsKind() bool { return len(o.Kinds) == 1 && o.Kinds[0] == o.Key }
