package users

import (
	"crypto/rand"
	"fmt"
	"reflect"
	"slices"
	"strings"
	"testing"

	"github.com/gemello/gemello/persistence/eventlog"
	"github.com/gemello/gemello/persistence/logserver/access"
)

func viewerOf(topics ...string) User { return User{Name: "ana", Role: Viewer, Topics: topics} }

func limited(role Role, topics ...string) User {
	return User{Name: "ana", Role: role, Topics: topics, Devices: "tags.site = 'milan'", AlarmTopics: []string{"alarms"}}
}

func TestALimitedUserHasNoRightForTheWholeHub(t *testing.T) {
	for _, role := range []Role{Viewer, Operator, Admin} {
		if u := limited(role); u.May(ReadHub) || u.May(Operate) || u.May(Administer) {
			t.Errorf("a limited %s passes a check that does not apply the group", role)
		}
	}
}

func TestTheFormatOfAStoredUserMatchesTheDevices(t *testing.T) {
	for record, valid := range map[string]bool{
		`{"format":1,"account":{"name":"a","role":"viewer"}}`:                    true,
		`{"format":2,"account":{"name":"a","role":"viewer","devices":"tags.a"}}`: true,
		`{"format":1,"account":{"name":"a","role":"viewer","devices":"tags.a"}}`: false,
		`{"format":2,"account":{"name":"a","role":"viewer"}}`:                    false,
		`{"format":2,"account":{"devices":"tags.a","writableTags":["b"]}}`:       false,
		`{"format":3,"account":{"devices":"tags.a","writableTags":["b"]}}`:       true,
		`{"format":3,"account":{"name":"a","role":"viewer"}}`:                    false,
	} {
		if _, _, err := ParseRecord([]byte(record)); (err == nil) != valid {
			t.Errorf("%s: %v", record, err)
		}
	}
}

func TestRightsOfEachRole(t *testing.T) {
	for _, tt := range []struct {
		user User
		want []Right
	}{
		{User{}, nil},
		{User{Role: "owner"}, nil},
		{viewerOf("*"), []Right{SignedIn, ReadTopics}},
		{viewerOf(), []Right{SignedIn, ReadTopics, ReadHub}},
		{User{Role: Operator}, []Right{SignedIn, ReadTopics, ReadHub, Operate}},
		{limited(Viewer, "t"), []Right{SignedIn, ReadTopics, ReadHub}},
		{limited(Admin), []Right{SignedIn, ReadTopics, ReadHub, Operate}},
		{TokenHolder(), AllRights()},
	} {
		if got := tt.user.Rights(); !slices.Equal(got, tt.want) || tt.user.May("") {
			t.Errorf("%+v has the rights %v, want %v", tt.user, got, tt.want)
		}
	}
}

func TestWhoMayReadWhichTopic(t *testing.T) {
	all := strings.Fields("temp temp-max alarms h.results h.events h.twins h.late h.dead-letter h.device-log h.webhook.a __consumer_offsets")
	for _, tt := range []struct {
		user User
		want string
	}{
		{User{}, ""},
		{viewerOf("temp"), "temp"},
		{viewerOf("temp*", "al?rms"), "temp temp-max alarms"},
		{viewerOf("*"), "temp temp-max alarms h.results"},
		{viewerOf("h.*"), "h.results h.events"},
		{viewerOf("h.twins", "h.late", "h.dead-letter", "h.device-log", "["), ""},
		{viewerOf(), "temp temp-max alarms h.results h.events h.twins h.late h.dead-letter"},
		{User{Role: Operator}, "temp temp-max alarms h.results h.events h.twins h.late h.dead-letter"},
		{limited(Operator), ""},
		{limited(Operator, "*", "h.*", "alarms", "h.events"), "temp temp-max h.results"},
		{TokenHolder(), strings.Join(all, " ")},
	} {
		readable := slices.DeleteFunc(slices.Clone(all), func(topic string) bool { return !tt.user.MayRead("h", topic) })
		if got := strings.Join(readable, " "); got != tt.want {
			t.Errorf("%+v reads %q, want %q", tt.user, got, tt.want)
		}
	}
}

// A new topic of the hub must not become readable just because this package does not know it.
func TestEveryTopicOfTheHubIsClassified(t *testing.T) {
	for _, topic := range eventlog.AllHubTopics("h", 1, eventlog.HubTopicOptions{}) {
		if kind := kindOf("h", topic.Name); kind == ordinaryTopic || topic.Internal != (kind == internalTopic) {
			t.Errorf("add the topic %s to kindOf", topic.Name)
		}
	}
	if kindOf("h", eventlog.WebhookPrefix("h")+"a") != internalTopic {
		t.Error("the topics of webhooks are not internal")
	}
}

func TestValidate(t *testing.T) {
	for _, tt := range []struct {
		user User
		want string
	}{
		{User{Name: "ana.diaz@example.com", Role: Admin}, "<nil>"},
		{viewerOf("temp*", "plant.events"), "<nil>"},
		{User{Role: Viewer}, "invalid user name"},
		{User{Name: "sink:pager", Role: Viewer}, "invalid user name"},
		{User{Name: "ana\n", Role: Viewer}, "invalid user name"},
		{User{Name: strings.Repeat("a", 65), Role: Viewer}, "invalid user name"},
		{User{Name: "Admin", Role: Viewer}, "reserved"},
		{User{Name: "ANONYMOUS", Role: Viewer}, "reserved"},
		{User{Name: "plant", Role: Viewer}, "reserved"},
		{User{Name: "plant.d", Role: Viewer}, "reserved"},
		{User{Name: "ana"}, "invalid role"},
		{User{Name: "ana", Role: Operator, Topics: []string{"a"}}, "only a viewer"},
		{limited(Operator, "a"), "<nil>"},
		{limited(Admin), "an admin cannot be limited"},
		{limited(Viewer, "plant.events"), "cannot read plant.events"},
		{viewerOf(""), "invalid topic pattern"},
		{viewerOf("[a-z]"), "invalid topic pattern"},
		{viewerOf("plant.twins"), "cannot read plant.twins"},
		{viewerOf(slices.Repeat([]string{"a"}, MaxPatterns+1)...), "at most 32"},
	} {
		if got := fmt.Sprint(tt.user.Validate("plant")); !strings.Contains(got, tt.want) {
			t.Errorf("%+v: %s, want %s", tt.user, got, tt.want)
		}
	}
}

func TestASecretFindsItsAccountAndMatchesTheVerifiersOfTheLog(t *testing.T) {
	secret, c, err := NewSecret(rand.Reader)
	if err != nil || !LooksLikeSecret(secret) {
		t.Fatal(secret, err)
	}
	for mechanism, got := range map[string]Verifier{access.ScramSHA256: c.SHA256, access.ScramSHA512: c.SHA512} {
		want, err := access.NewVerifier(mechanism, secret, got.Salt, got.Iterations)
		if err != nil || !reflect.DeepEqual(access.Verifier(got), want) {
			t.Errorf("the log computes another verifier for %s: %v", mechanism, err)
		}
	}
	d := NewDirectory([]Account{{User: User{Name: "zoe"}, Credentials: c}, {User: viewerOf()}})
	if a, ok := d.BySecret(secret); !ok || a.Name != "zoe" {
		t.Errorf("the secret belongs to %q", a.Name)
	}
	for _, wrong := range []string{"", secret[1:], secret + "0"} {
		if _, ok := d.BySecret(wrong); ok {
			t.Errorf("%q is accepted", wrong)
		}
	}
}

func FuzzParseRecord(f *testing.F) {
	f.Add([]byte(`{"format":1,"account":{"name":"ana","role":"viewer","topics":["t*"]},"seal":"AA=="}`))
	f.Add([]byte(`{"format":2}`))
	f.Fuzz(func(t *testing.T, value []byte) {
		a, r, err := ParseRecord(value)
		if err != nil && a.May(SignedIn) || err == nil && r.Format != a.RecordFormat() || a.Digest != nil {
			t.Errorf("%q gives %+v, %v", value, a, err)
		}
	})
}
