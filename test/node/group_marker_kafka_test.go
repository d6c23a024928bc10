package node

import (
	"context"
	"fmt"
	"reflect"
	"strings"

	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"
	"github.com/twmb/franz-go/pkg/sasl/scram"

	"github.com/gemello/gemello/hub/hubtest"
)

// aimAt fills a Kafka request so that it asks for partition 0 of a topic, or for the hub's own consumer
// group and transactions.
func aimAt(v reflect.Value, name, topic string) {
	switch v.Kind() {
	case reflect.Pointer:
		v.Set(reflect.New(v.Type().Elem()))
		aimAt(v.Elem(), name, topic)
	case reflect.Struct:
		if d, ok := v.Addr().Interface().(interface{ Default() }); ok {
			d.Default()
		}
		for i := range v.NumField() {
			if field := v.Type().Field(i); field.IsExported() && field.Name != "UnknownTags" && !strings.HasPrefix(field.Name, "Forgotten") {
				aimAt(v.Field(i), field.Name, topic)
			}
		}
	case reflect.Slice:
		if v.Type().Elem().Kind() != reflect.Uint8 && !strings.HasSuffix(name, "Filter") && !strings.HasSuffix(name, "Filters") {
			v.Set(reflect.MakeSlice(v.Type(), 1, 1))
			aimAt(v.Index(0), name, topic)
		}
	case reflect.String:
		switch {
		case strings.HasPrefix(name, "Topic") || name == "ResourceName":
			v.SetString(topic)
		case strings.HasPrefix(name, "Group") || strings.HasPrefix(name, "CoordinatorKey"):
			v.SetString("gemello")
		case strings.HasPrefix(name, "TransactionalID"):
			v.SetString("gemello.d.0")
		}
	case reflect.Int8, reflect.Int32, reflect.Int64:
		if n, ok := map[string]int64{"Timestamp": -1, "MaxBytes": 1 << 20, "PartitionMaxBytes": 1 << 20, "ResourceType": 2, "ReplicaID": -1}[name]; ok {
			v.SetInt(n)
		}
	default:
	}
}

// askKafka sends each kind of request that the log supports for each topic, and returns the responses.
func (r *markerRig) askKafka(role string, topics []string, wanted func(kmsg.Key) bool) map[string]string {
	ctx, cancel := context.WithTimeout(r.T.Context(), 5*hubtest.Patience) // for hundreds of requests
	defer cancel()
	client, err := kgo.NewClient(kgo.SeedBrokers(r.Info.Kafka[0]), kgo.SASL(scram.Auth{User: "a-" + role, Pass: r.secrets[role]}.AsSha256Mechanism()))
	if err != nil {
		r.T.Fatal(err)
	}
	defer client.Close()
	broker := client.SeedBrokers()[0]
	versions, err := kmsg.NewPtrApiVersionsRequest().RequestWith(ctx, broker)
	if err != nil {
		r.T.Fatal(err)
	}
	responses := map[string]string{}
	for _, supported := range versions.ApiKeys {
		key := kmsg.Key(supported.ApiKey)
		if key == kmsg.SASLHandshake || key == kmsg.SASLAuthenticate || key == kmsg.ApiVersions || !wanted(key) {
			continue
		}
		for _, topic := range topics {
			request := key.Request()
			if topic != "" { // without a topic, many requests ask for all topics
				aimAt(reflect.ValueOf(request).Elem(), "", topic)
			}
			response, err := broker.Request(ctx, request)
			if err != nil {
				r.T.Fatalf("%s: %s of %q: %v", role, key.Name(), topic, err)
			}
			if init, ok := response.(*kmsg.InitProducerIDResponse); ok {
				init.ProducerID = min(init.ProducerID, 0) // each successful request gets another ID
			}
			responses[fmt.Sprintf("%s: Kafka %s of %q", role, key.Name(), topic)] = fmt.Sprintf("%q", response.AppendTo(nil))
		}
	}
	return responses
}

// askKafkaEverything checks that no response has the marker, and returns the responses.
func (r *markerRig) askKafkaEverything() map[string]string {
	all := map[string]string{}
	for _, role := range limitedRoles() {
		for request, response := range r.askKafka(role, append(topicsWithDevices(), ""), func(kmsg.Key) bool { return true }) {
			r.wantNoMarker(role, request, response)
			all[request] = response
		}
	}
	// An admin's responses show that the requests are well aimed: they grow with the topic.
	for request, response := range r.askKafka("admin", []string{"alarm-events"}, func(k kmsg.Key) bool { return k == kmsg.Fetch || k == kmsg.ListOffsets }) {
		r.adminKafka[request] = append(r.adminKafka[request], response)
		if seen := r.adminKafka[request]; len(seen) == 2 && seen[0] == seen[1] {
			r.T.Errorf("%s does not change with other devices: %s", request, response)
		}
	}
	return all
}
