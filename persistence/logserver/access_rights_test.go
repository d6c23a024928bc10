package logserver

import (
	"fmt"
	"maps"
	"reflect"
	"slices"
	"strings"
	"testing"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/gemello/gemello/persistence/logserver/access"
)

// names are the resources that a request names.
type names struct{ topic, group, txn string }

// nameResources gives every list of a request one entry, and names the resources in it.
func nameResources(v reflect.Value, field string, n names) {
	switch v.Kind() {
	case reflect.Struct:
		if d, ok := v.Addr().Interface().(interface{ Default() }); ok {
			d.Default()
		}
		for i := range v.NumField() {
			if f := v.Type().Field(i); f.IsExported() && f.Name != "UnknownTags" {
				nameResources(v.Field(i), f.Name, n)
			}
		}
	case reflect.Slice:
		if v.Type().Elem().Kind() != reflect.Uint8 && (field == "Filters" || !strings.Contains(field, "Filter")) && field != "ForgottenTopics" {
			v.Set(reflect.MakeSlice(v.Type(), 1, 1))
			nameResources(v.Index(0), field, n)
		}
	case reflect.String, reflect.Pointer:
		name := ""
		switch field {
		case "Topic", "TopicNames", "ResourceName", "SubscribedTopicNames":
			name = n.topic
		case "Group", "Groups", "CoordinatorKey", "CoordinatorKeys":
			name = n.group
		case "TransactionalID", "TransactionalIDs":
			name = n.txn
		}
		if name != "" && v.Kind() == reflect.String {
			v.SetString(name)
		} else if name != "" {
			v.Set(reflect.ValueOf(&name))
		}
	case reflect.Int8:
		if v.Type() == reflect.TypeFor[kmsg.ConfigResourceType]() {
			v.SetInt(int64(kmsg.ConfigResourceTypeTopic))
		}
	}
}

// gather appends all error codes and strings of a response.
func gather(v reflect.Value, field string, codes *[]int16, texts *[]string) {
	switch v.Kind() {
	case reflect.Pointer:
		if !v.IsNil() {
			gather(v.Elem(), field, codes, texts)
		}
	case reflect.Struct:
		for i := range v.NumField() {
			if f := v.Type().Field(i); f.IsExported() {
				gather(v.Field(i), f.Name, codes, texts)
			}
		}
	case reflect.Slice:
		for i := range v.Len() {
			gather(v.Index(i), field, codes, texts)
		}
	case reflect.String:
		*texts = append(*texts, v.String())
	case reflect.Int16:
		if field == "ErrorCode" {
			*codes = append(*codes, int16(v.Int()))
		}
	}
}

// served sends a request that names the resources, and reports whether the server let it pass.
func served(w *wire, h *handler, n names) bool {
	w.t.Helper()
	req := kmsg.RequestForKey(h.key.Int16())
	nameResources(reflect.ValueOf(req).Elem(), "", n)
	// Later versions of these requests name topics by ID, or are for brokers only.
	version, ok := map[kmsg.Key]int16{kmsg.Produce: 9, kmsg.Fetch: 12, kmsg.Metadata: 9, kmsg.DeleteTopics: 5,
		kmsg.OffsetCommit: 8, kmsg.OffsetFetch: 8, kmsg.AddPartitionsToTxn: 3}[h.key]
	if !ok {
		version = h.max
	}
	if p, ok := req.(*kmsg.ProduceRequest); ok {
		p.Acks = -1
	}
	var codes []int16
	var texts []string
	gather(reflect.ValueOf(ask[kmsg.Response](w, req, version)), "", &codes, &texts)
	switch h.key { // These requests leave out what the user may not see.
	case kmsg.ListGroups:
		return slices.Contains(texts, n.group)
	case kmsg.ListTransactions:
		return slices.Contains(texts, n.txn)
	}
	return !slices.ContainsFunc(codes, func(code int16) bool {
		return code == kerr.TopicAuthorizationFailed.Code || code == kerr.GroupAuthorizationFailed.Code ||
			code == kerr.ClusterAuthorizationFailed.Code || code == kerr.TransactionalIDAuthorizationFailed.Code
	})
}

func TestEveryRequestNeedsItsDeclaredRight(t *testing.T) {
	const (
		read      = "READ DESCRIBE DESCRIBE_CONFIGS"
		write     = read + " WRITE CREATE"
		configure = write + " DELETE ALTER ALTER_CONFIGS"
		ownGroup  = "READ DESCRIBE DELETE"
	)
	// Each role has, for each resource, the operations that it may perform. "me" is the user's name.
	roles := []struct {
		name    string
		account access.Account
		may     map[string]string
	}{
		{"limited", access.Account{May: access.Read, Reads: func(topic string) bool { return topic == "results" }},
			map[string]string{"results": read, "me-group": ownGroup}},
		{"viewer", access.Account{May: access.Read},
			map[string]string{"results": read, "other": read, "hub.events": read, "actions": read, "me-group": ownGroup}},
		{"operator", access.Account{May: access.Write},
			map[string]string{"results": write, "other": write, "hub.events": read, "actions": read, "me-group": ownGroup,
				"bob-group": "DESCRIBE", "taken": "DESCRIBE", "hub.sink.a": "DESCRIBE", "me-txn": "WRITE DESCRIBE"}},
		{"boss", access.Account{May: access.Admin},
			map[string]string{"results": configure, "other": configure, "hub.events": read, "actions": read, "me-group": ownGroup,
				"bob-group": "DESCRIBE", "taken": "DESCRIBE", "hub.sink.a": "DESCRIBE", "me-txn": "WRITE DESCRIBE", "cluster": "DESCRIBE DESCRIBE_CONFIGS"}},
	}
	topics := []string{"results", "other", "actions", "hub.events", "hub.settings"}
	resources := map[kmsg.ACLResourceType][]string{
		kmsg.ACLResourceTypeTopic:           topics,
		kmsg.ACLResourceTypeGroup:           {"me-group", "bob-group", "taken", "hub.sink.a"},
		kmsg.ACLResourceTypeTransactionalId: {"me-txn", "bob-txn", "hub.settings-txn"},
		kmsg.ACLResourceTypeCluster:         {"cluster"},
	}
	s := start(t, Options{})
	accounts := []access.Account{withSecret(t, access.Account{Name: "bob"}, "secret")}
	for _, role := range roles {
		a := role.account
		if a.Name = role.name; a.Reads == nil {
			a.Reads = func(topic string) bool { return topic != "hub.settings" }
		}
		a.Writes = func(topic string) bool { return !strings.HasPrefix(topic, "hub.") }
		accounts = append(accounts, withSecret(t, a, "secret"))
	}
	s.SetAccounts("hub", accounts)
	s.Protect([]string{"actions"})

	for _, role := range roles {
		w := signedIn(t, s, role.name, "secret")
		mine := strings.NewReplacer("me-", role.name+"-").Replace
		for _, key := range slices.Sorted(maps.Keys(s.table)) {
			h := s.table[key]
			if h.right.anyone {
				if !h.open && h.key != kmsg.DescribeCluster {
					t.Errorf("%s needs no right", h.key.Name())
				}
				continue
			}
			if len(resources[h.right.on]) == 0 {
				t.Fatalf("%s declares no right", h.key.Name())
			}
			for _, resource := range resources[h.right.on] {
				n := names{topic: "results", group: mine("me-group")}
				switch h.right.on {
				case kmsg.ACLResourceTypeTopic:
					n.topic = resource
				case kmsg.ACLResourceTypeGroup:
					n.group = mine(resource)
				case kmsg.ACLResourceTypeTransactionalId:
					n.txn = mine(resource)
				}
				provide(t, s, n)
				want := slices.Contains(strings.Fields(role.may[resource]), h.right.op.String())
				if got := served(w, h, n); got != want {
					t.Errorf("%s, %s on %s: served is %v, want %v", role.name, h.key.Name(), resource, got, want)
				}
			}
		}
	}
}

// provide makes the resources exist, because earlier requests may have deleted them.
func provide(t *testing.T, s *server, n names) {
	t.Helper()
	var err error
	if _, ok := s.Topic(n.topic); !ok {
		_, err = s.log.CreateTopic(t.Context(), Topic{Name: n.topic, Partitions: 1})
	}
	if err == nil && len(s.log.CommittedOffsets(n.group)) == 0 {
		err = commitDirectly(t, s, n.group, n.topic)
	}
	if err == nil && n.txn != "" {
		_, _, err = s.NewOwner(t.Context(), n.txn, claimLasts)
	}
	if err != nil {
		t.Fatal(fmt.Errorf("%+v: %w", n, err))
	}
}
