package store

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/gemello/gemello/actors"
	"github.com/gemello/gemello/actors/registry"
	"github.com/gemello/gemello/actors/settings"
	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/hub/hubtest"
	"github.com/gemello/gemello/ingest"
	"github.com/gemello/gemello/ingest/mapping"
)

type rig struct {
	*Store
	t     *testing.T
	clock time.Time
}

func newRig(t *testing.T, node *actors.Node) *rig {
	r := &rig{t: t, clock: time.Unix(1e9, 0)}
	r.Store = New(node, mapping.Converter{WrapValues: true}, func() time.Time { return r.clock }, nil)
	return r
}

func zigbee(create int) Rule {
	return Rule{Name: "z", Via: "gw", Template: "z/{deviceId}", Ignore: []string{"z/bridge"}, Prefix: "z-", Create: create}
}

// start returns a store with a rule for the gateway gw.
func start(t *testing.T, rule Rule) *rig {
	r := newRig(t, hubtest.StartNode(t).Node)
	r.put("gw", "", device.Enabled)
	r.apply(rule)
	return r
}

func (r *rig) must(err error) {
	r.t.Helper()
	if err != nil {
		r.t.Fatal(err)
	}
}

func (r *rig) apply(rule Rule) {
	r.t.Helper()
	_, err := r.Apply(r.t.Context(), rule, hubtest.Audit)
	r.must(err)
}

func (r *rig) put(id, ifMatch string, status device.Status) {
	r.t.Helper()
	_, err := r.node.PutIdentity(r.t.Context(), device.Change{IfMatch: ifMatch, Wanted: device.Identity{DeviceID: id, Status: status, Auth: device.Auth{Type: device.AuthCA}}})
	r.must(err)
}

func (r *rig) remove(id string) {
	r.t.Helper()
	r.must(r.node.DeleteIdentity(r.t.Context(), device.Ref{Device: id}, "", hubtest.Audit))
}

func (r *rig) twin(id string) device.Document {
	r.t.Helper()
	doc, err := r.node.Twin(r.t.Context(), device.Ref{Device: id})
	r.must(err)
	return doc
}

// send publishes TOPIC or TOPIC=BODY a second later, and returns each stored message as its device and body.
func (r *rig) send(via string, messages ...string) string {
	r.clock = r.clock.Add(time.Second)
	var all []mapping.Publication
	var own []ingest.Message
	for _, m := range messages {
		topic, body, _ := strings.Cut(m, "=")
		all, own = append(all, mapping.Publication{Topic: topic, Payload: []byte(body)}), append(own, ingest.Message{Body: []byte(body)})
	}
	var got []string
	from := registry.Telemetry{DeviceID: via, GenerationID: r.twin(via).Identity.GenerationID}
	r.Map(r.t.Context(), from, all, own, func(m registry.Telemetry) {
		if m.GenerationID != r.twin(m.DeviceID).Identity.GenerationID {
			r.t.Errorf("a message of %s has the wrong generation %q", m.DeviceID, m.GenerationID)
		}
		got = append(got, m.DeviceID+string(m.Body))
	})
	return strings.Join(got, " ")
}

func (r *rig) want(want, via string, messages ...string) {
	r.t.Helper()
	if got := r.send(via, messages...); got != want {
		r.t.Fatalf("%q were stored as %q, want %q", messages, got, want)
	}
}

// wantProblem checks the first rule's problems. An empty text means none.
func (r *rig) wantProblem(text string) Status {
	r.t.Helper()
	all, _, err := r.Status(r.t.Context())
	r.must(err)
	if got := strings.Join(all[0].Problems, "\n"); !strings.Contains(got, text) || (text == "" && got != "") {
		r.t.Fatalf("the problems are %q, want %q", got, text)
	}
	return all[0]
}

func TestASensorGetsTagsAndALabelButNoKeys(t *testing.T) {
	t.Parallel()
	rule := zigbee(9)
	rule.Tags = map[string]any{"site": "home"}
	r := start(t, rule)
	r.want("z-a gw z-b gw z-a", "gw", "z/a", "z/bridge", "z/b", "z/a/set", "z/a")
	for _, name := range []string{"wet cellar", "厨房", strings.Repeat("n", mapping.MaxName)} {
		doc := r.twin(r.send("gw", "z/"+name))
		if tags := string(doc.Twin.Tags.AppendDocument(nil)); tags != `{"label":"`+name+`","site":"home"}` || doc.Identity.Auth.Type != device.AuthSelfSigned {
			t.Errorf("%s has the tags %s and %v", name, tags, doc.Identity.Auth)
		}
	}
	r.wantProblem("")
}

func TestInventedNamesStopAtTheLimitAndCostNoWrite(t *testing.T) {
	t.Parallel()
	r := start(t, zigbee(2))
	r.want("z-a z-b gw z-a", "gw", "z/a", "z/b", "z/c", "z/a")
	before := r.current.Load()
	for i := range 20 {
		r.want("gw", "gw", fmt.Sprint("z/", i))
	}
	if c := r.wantProblem("the gateway gw keeps").Outcomes[overLimit]; c.Messages != 21 || len(c.Names) != 5 || r.current.Load() != before {
		t.Errorf("the count is %+v, or the settings have changed", c)
	}
	r.remove("z-a")
	r.wantProblem("")
	r.want("z-c gw", "gw", "z/c", "z/a")
}

func TestAFittingNameGrantsNothing(t *testing.T) {
	t.Parallel()
	r := start(t, zigbee(9))
	r.put("z-a", "", device.Enabled)
	r.put("other", "", device.Enabled)
	r.want("gw z-b", "gw", "z/a", "z/b")
	r.wantProblem("sensors assign")
	r.want("other", "other", "z/b")
	r.apply(Rule{Name: "z2", Via: "other", Template: "z/{deviceId}", Prefix: "z-", Create: 9})
	r.want("other", "other", "z/b")

	r.assign(t, "z", "attic", "z-a")
	r.want("z-a gw", "gw", "z/attic", "z/a")
	r.assign(t, "z", "a", "z-a")
	r.wantProblem("")
	r.must(r.Unassign(t.Context(), "z", "a", hubtest.Audit))
	r.want("gw", "gw", "z/a")
}

func TestTheStatusNamesTheOtherGatewayOfASensor(t *testing.T) {
	t.Parallel()
	r := start(t, zigbee(9))
	r.put("other", "", device.Enabled)
	r.apply(Rule{Name: "z2", Via: "other", Template: "z/{deviceId}", Prefix: "z-", Create: 9})
	r.want("z-a", "other", "z/a")
	r.want("gw", "gw", "z/a")
	r.wantProblem("cannot share the sensor with the gateway other")
}

func TestDisablingStopsMessagesAndDeletingEndsTheAssignment(t *testing.T) {
	t.Parallel()
	r := start(t, zigbee(9))
	r.want("z-a z-b", "gw", "z/a", "z/b")
	r.put("z-a", "*", device.Disabled)
	r.want("z-b", "gw", "z/a", "z/b")
	r.put("z-a", "*", device.Enabled)
	r.remove("z-b")
	r.want("z-a z-b", "gw", "z/a", "z/b")

	r.remove("z-a")
	r.put("z-a", "", device.Enabled)
	r.want("gw", "gw", "z/a")

	r.remove("gw")
	r.put("gw", "", device.Enabled)
	r.want("gw gw", "gw", "z/b", "z/new")
	r.wantProblem("was deleted")
	r.apply(zigbee(9))
	r.want("gw z-new", "gw", "z/b", "z/new")
}

func TestACorrectedRuleKeepsItsSensors(t *testing.T) {
	t.Parallel()
	rule := zigbee(2)
	r := start(t, rule)
	r.want("z-a", "gw", "z/a")
	r.must(r.Delete(t.Context(), "z", hubtest.Audit))
	r.want("gw", "gw", "z/a")
	if _, ok := r.AssignmentOf("z-a"); ok {
		t.Error("a sensor has a gateway without a rule")
	}
	r.apply(Rule{Name: "values", Via: "gw", Template: "z/{deviceId}/+", Prefix: "z-"})
	rule.Prefix = "new-"
	r.apply(rule)
	r.want(`z-a z-a{"power":5} new-b gw`, "gw", "z/a", "z/a/power=5", "z/b", "z/c")

	r.put("spare", "", device.Enabled)
	rule.Via = "spare"
	r.apply(rule)
	r.want("z-a", "spare", "z/a")
	r.want("gw gw", "gw", "z/a", "z/a/power")
}

func TestTheRestOfABatchStaysWithTheGateway(t *testing.T) {
	t.Parallel()
	r := start(t, Rule{Name: "t", Via: "gw", Template: "t", NameFrom: []string{"n"}, Each: "m", Create: 3})
	r.want(`gw{"v":1}`, "gw", `t={"v":1}`)
	r.wantProblem("--name-from")
	odd := mapping.ID("", "\x00\u0085$.")
	r.want(odd+`{"n":"\u0000\u0085$."}`, "gw", `t={"n":"\u0000\u0085$."}`)
	batch := `t={"s":1,"m":[{"n":"a"},{"n":"b"},{"n":"c"},{}]}`
	r.want(`a{"s":1,"m":[{"n":"a"}]} b{"s":1,"m":[{"n":"b"}]} gw{"s":1,"m":[{"n":"c"},{}]}`, "gw", batch)
	r.put("a", "*", device.Disabled)
	r.want(`b{"s":1,"m":[{"n":"b"}]} gw{"s":1,"m":[{"n":"c"},{}]}`, "gw", batch)
}

func TestCreationContinuesAfterACrash(t *testing.T) {
	t.Parallel()
	r := start(t, zigbee(3))
	rule := r.latest().rules["z"]
	for _, name := range []string{"reserved", "created", "foreign"} {
		a := Assignment{Rule: "z", Name: name, DeviceID: "z-" + name, Via: "gw", ViaGeneration: rule.ViaGeneration, Created: true}
		r.must(r.node.SharedSettings().Put(t.Context(), a.entry(strings.Repeat("A", 64))))
	}
	_, err := r.createDevice(t.Context(), rule, r.latest().sensors.get("z-created"))
	r.must(err)
	r.put("z-foreign", "", device.Enabled)
	newRig(t, r.node).want("z-reserved z-created gw", "gw", "z/reserved", "z/created", "z/foreign")
}

func TestASensorThatAnotherNodeHasJustCreatedIsNotTaken(t *testing.T) {
	t.Parallel()
	first := start(t, zigbee(9))
	second := newRig(t, first.node)
	second.latest()
	second.devices.swept = second.clock.Add(time.Hour) // so that no sweep renews its index

	first.want("z-a", "gw", "z/a")
	second.want("z-a", "gw", "z/a")
}

func TestTheStoredBytes(t *testing.T) {
	t.Parallel()
	r := start(t, Rule{Name: "t", Via: "gw", Template: "t/#", Ignore: []string{"t/x"}, NameFrom: []string{"n"}, Each: "m", Prefix: "p", Create: 1, Tags: map[string]any{"k": 1}})
	r.send("gw", `t={"m":[{"n":"a"}]}`)
	generations := strings.NewReplacer("GW", r.twin("gw").Identity.GenerationID, "PA", r.twin("pa").Identity.GenerationID)
	for key, want := range map[string]string{
		"sensors/rule/t":    `{"version":1,"name":"t","via":"gw","template":"t/#","ignore":["t/x"],"nameFrom":"n","each":"m","prefix":"p","create":1,"tags":{"k":1},"viaGenerationId":"GW"}`,
		"sensors/device/pa": `{"version":1,"rule":"t","name":"a","deviceId":"pa","generationId":"PA","via":"gw","viaGenerationId":"GW","created":true}`,
	} {
		if got := string(r.node.Setting(key)); got != generations.Replace(want) {
			t.Errorf("%s is %q", key, got)
		}
	}
	r.must(r.node.SharedSettings().Put(t.Context(), settings.Entry{Key: "sensors/rule/t", Value: []byte(`{"version":2}`)}))
	r.wantProblem("newer version")
}

func TestBadRulesAreRefused(t *testing.T) {
	t.Parallel()
	for i, spoil := range []func(*Rule){
		func(r *Rule) { r.Name = "a/b" },
		func(r *Rule) { r.Create = -1 },
		func(r *Rule) { r.Create = MaxSensors + 1 },
		func(r *Rule) { r.Template = "z/+" },
		func(r *Rule) { r.Tags = map[string]any{"a.b": 1} },
	} {
		rule := zigbee(1)
		spoil(&rule)
		if _, err := new(Store).Apply(t.Context(), rule, hubtest.Audit); !errors.Is(err, device.ErrArgument) {
			t.Errorf("rule %d: %v", i, err)
		}
	}
}

func TestNodesShareTheLimitAndTheStatus(t *testing.T) {
	if testing.Short() {
		t.Skip("slow: runs in make test-all")
	}
	t.Parallel()
	cluster := hubtest.NewCluster(t, "a", "b")
	rigs := []*rig{newRig(t, cluster.Nodes["a"]), newRig(t, cluster.Nodes["b"])}
	rigs[0].put("gw", "", device.Enabled)
	rigs[0].apply(zigbee(3))
	var senders sync.WaitGroup
	for i, r := range rigs {
		r.node.SetReporter(r.Calls().Answer)
		r.must(r.catchUp(t.Context()))
		senders.Go(func() { r.send("gw", fmt.Sprint("z/a", i), fmt.Sprint("z/b", i)) })
	}
	senders.Wait()
	for _, r := range rigs {
		if s := r.wantProblem("limit of 3"); s.Created != 3 || s.Outcomes[stored].Messages != 3 || !slices.Equal(r.Sensors("z"), rigs[0].Behind("gw")) {
			t.Errorf("the status is %+v", s)
		}
	}
}

func (r *rig) assign(t *testing.T, rule, name, deviceID string) {
	t.Helper()
	_, err := r.Assign(t.Context(), rule, name, deviceID, hubtest.Audit)
	r.must(err)
}

func TestAStrayTopicIsNoProblem(t *testing.T) {
	t.Parallel()
	r := start(t, zigbee(9))
	r.want("gw", "gw", "z/"+strings.Repeat("n", mapping.MaxName+1))

	if c := r.wantProblem("").Outcomes[unnamed]; c.Messages != 1 {
		t.Errorf("the count is %+v", c)
	}
}
