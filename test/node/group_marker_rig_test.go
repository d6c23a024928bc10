package node

import (
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/x509"
	"encoding/pem"
	"fmt"
	"net/http"
	"regexp"
	"strings"
	"testing"

	"github.com/gemello/gemello/hub/hubtest"
	"github.com/gemello/gemello/hub/wiretest"
)

// marker is in the IDs, twins, messages and alarms of all devices outside the group.
const marker = "zqx"

// pemCertificate matches the Base64 of a certificate, whose random letters can spell the marker.
var pemCertificate = regexp.MustCompile(`-----BEGIN CERTIFICATE-----[^-]*-----END CERTIFICATE-----`)

const (
	insider   = "in-1"
	outsider  = marker + "-1"
	inMilan   = `tags.site = 'milan'`
	anyDevice = `IS_DEFINED(deviceId)`
)

const markerDashboard = `{"name":"plant","audience":["everyone"],"variables":[
	{"name":"device","devices":"SELECT deviceId FROM devices"},{"name":"note","sql":"SELECT note FROM devices GROUP BY note"}],
	"panels":[{"kind":"number","sql":"SELECT COUNT(*) AS n FROM devices"},{"kind":"table","sql":"SELECT deviceId, note FROM devices ORDER BY deviceId"},
	{"kind":"number","devices":"SELECT COUNT() AS n FROM devices"},{"kind":"table","devices":"SELECT deviceId, tags FROM devices"},
	{"kind":"table","sql":"SELECT * FROM [alarm-events]"},{"kind":"table","sql":"SELECT * FROM [gemello.events]"},{"kind":"alarms"}]}`

// markerRig is a hub with every kind of data about devices, and two users who are limited to the
// devices in Milan. Their topic patterns are as wide as possible.
type markerRig struct {
	brokerNode
	secrets map[string]string           // of "viewer", "operator" and "admin"
	plugs   map[string]*wiretest.Frames // the open connection of each device
	// adminKafka has the responses to an admin's Kafka requests, in the order of time.
	adminKafka map[string][]string
}

func limitedRoles() []string { return []string{"viewer", "operator"} }

func newMarkerRig(t *testing.T) *markerRig {
	t.Helper()
	c := brokerConfig(t)
	c.MQTT.Generic, c.Listeners.Postgres = true, "127.0.0.1:0"
	r := &markerRig{brokerNode: startBrokerNode(t, c), plugs: map[string]*wiretest.Frames{}, adminKafka: map[string][]string{}}
	r.secrets = map[string]string{"admin": r.createUser("admin")}
	for _, role := range limitedRoles() {
		user := fmt.Sprintf(`{"name":"a-%s","role":%[1]q,"devices":%q,"topics":["*","gemello.*","alarm-*"]}`, role, inMilan)
		r.secrets[role] = wiretest.AnswerOf[struct{ Secret string }](r.Node, "POST", "/users", user).Secret
		r.Must("POST", "/mqtt/rules", fmt.Sprintf(`{"user":"a-%s","publish":["#"],"subscribe":["#"]}`, role))
	}
	r.Must("POST", "/device-ca", `{}`)
	r.Must("PUT", "/topics/results", `{}`)
	r.Must("PUT", "/updates/fw/2.0?fileName=fw.swu", "an image")
	r.Must("PUT", "/alarm-rules/hot", `{"when":"t > 30"}`)
	r.Must("PUT", "/dashboards/plant", markerDashboard)
	r.addActors()
	r.applyType("noted", "devices: "+anyDevice+"\nfields: {t: number, asNumber: {type: number, write: desired.n}}\ndrivers: [{select: {asNumber: note}}]")
	r.addDevice(insider, "milan", "plain")
	r.addDevice("in-2", "milan", "plain")

	// An insider's identity refers to a gateway outside the group.
	scope := wiretest.AnswerOf[struct{ DeviceScope string }](r.Node, "PUT", "/devices/"+marker+"-gateway", `{"capabilities":{"iotEdge":true}}`).DeviceScope
	r.Must("PUT", "/devices/in-child", fmt.Sprintf(`{"deviceScope":%q,"parentScopes":[%[1]q]}`, scope))
	r.Must("PATCH", "/twins/in-child", `{"tags":{"site":"milan"}}`)
	r.awaitAlarms(2)
	return r
}

// addDevice creates a device that leaves a trace with the given text in every feature.
func (r *markerRig) addDevice(id, site, text string) {
	r.T.Helper()
	r.Device(id)
	r.Device(id + "/m")
	r.Must("PATCH", "/twins/"+id, fmt.Sprintf(`{"tags":{"site":%q,%[2]q:%[2]q},"properties":{"desired":{"note":%[2]q}}}`, site, text))
	// The tags of a module must not decide who sees the module.
	r.Must("PATCH", "/twins/"+id+"/modules/m", fmt.Sprintf(`{"tags":{"site":"milan","note":%q}}`, text))
	r.Must("POST", "/devices/"+id+"/commands", fmt.Sprintf(`{"body":%q}`, text))
	r.Message(id, fmt.Sprintf(`{"t":40,"note":%[1]q,"%[1]s_field":1}`, text))
	r.Want(http.StatusUnauthorized, "POST", "/devices/"+id+"/messages/events"+wiretest.ServiceVersion, "{}", "Authorization", r.DeviceToken("other"))

	var blob struct{ HostName, ContainerName, BlobName, SasToken string }
	r.Want(http.StatusOK, "POST", "/devices/"+id+"/files"+wiretest.ServiceVersion, `{"blobName":"`+text+`.txt"}`, "Authorization", r.DeviceToken(id)).Into(r.T, &blob)
	r.Want(http.StatusCreated, "PUT", "/"+blob.ContainerName+"/"+blob.BlobName+blob.SasToken, text, "Authorization", wiretest.None, "x-ms-blob-type", "BlockBlob")

	r.plugs[id] = r.plug(id)
	r.plugs[id].Subscribe(1, id+"/set")
	publishAll(r.plugs[id], true, fmt.Sprintf(`%s/state={"note":%q}`, id, text))

	// A certificate replaces a device's keys, so a second device gets the certificate.
	r.Device(id + "-x509")
	r.Must("PATCH", "/twins/"+id+"-x509", fmt.Sprintf(`{"tags":{"site":%q}}`, site))
	r.Must("POST", "/devices/"+id+"-x509/certificate", fmt.Sprintf(`{"csr":%q,"validity":"1h"}`, certificateRequest(r.T)))
}

func certificateRequest(t *testing.T) []byte {
	t.Helper()
	key, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	if err != nil {
		t.Fatal(err)
	}
	der, err := x509.CreateCertificateRequest(rand.Reader, &x509.CertificateRequest{}, key)
	if err != nil {
		t.Fatal(err)
	}
	return pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE REQUEST", Bytes: der})
}

// addOutsiders adds devices outside the group, and what an admin does with such devices.
func (r *markerRig) addOutsiders() {
	r.T.Helper()
	for i := 1; i <= 3; i++ {
		r.addDevice(fmt.Sprintf("%s-%d", marker, i), "rome", marker)
	}
	r.Must("PUT", "/jobs/"+marker, twinJob(marker, "tags.site = 'rome'", marker))
	r.awaitJob(marker)
	r.Must("PUT", "/jobs/later-"+marker, strings.Replace(twinJob("later-"+marker, anyDevice, marker), `{`, `{"startTime":"2999-01-01T00:00:00Z",`, 1))
	r.Must("PUT", "/campaigns/theirs", fmt.Sprintf(`{"update":"fw:2.0","where":"deviceId = '%s'","stages":"100%%"}`, outsider))
	hubtest.Eventually(r.T, "the offer", func() bool { return strings.Contains(r.Must("GET", "/twins/"+outsider, ""), "gemelloUpdate") })
	r.awaitAlarms(5)
	r.flush()
}

func twinJob(id, condition, value string) string {
	return fmt.Sprintf(`{"jobId":%q,"type":"scheduleUpdateTwin","updateTwin":{"properties":{"desired":{"job":%q}}},"queryCondition":%q,"maxExecutionTimeInSeconds":600}`,
		id, value, condition)
}

func (r *markerRig) awaitJob(id string) {
	r.T.Helper()
	hubtest.Eventually(r.T, "the end of job "+id, func() bool {
		return wiretest.AnswerOf[struct{ Status string }](r.Node, "GET", "/jobs/"+id, "").Status == "completed"
	})
}

func (r *markerRig) awaitAlarms(count int) {
	r.T.Helper()
	hubtest.Eventually(r.T, "the alarms", func() bool {
		return wiretest.AnswerOf[struct{ Total int }](r.Node, "GET", "/alarms", "").Total == count && len(r.Records("alarm-events")) >= count
	})
}

// ask sends a request of the form "METHOD path body". It asks again while the answer is not ready.
func (r *markerRig) ask(role, request string) (status int, answer string) {
	r.T.Helper()
	parts := append(strings.SplitN(request, " ", 3), "")
	hubtest.Eventually(r.T, role+" "+request, func() bool {
		status, answer = r.Do(parts[0], r.Info.Admin+"/api/v1/"+parts[1], parts[2], "Authorization", "Bearer "+r.secrets[role])
		return status != http.StatusServiceUnavailable && !strings.Contains(answer, `"refreshMs":0`) && !strings.Contains(answer, "ServiceUnavailable")
	})
	return status, answer
}

// wantNoMarker checks an answer. An answer may repeat a text that the request has.
func (r *markerRig) wantNoMarker(role, request, answer string) {
	r.T.Helper()
	for _, named := range []string{outsider, marker + "-gateway", marker} {
		if strings.Contains(request, named) {
			answer = strings.ReplaceAll(answer, named, "")
			break
		}
	}
	answer = pemCertificate.ReplaceAllString(answer, "")
	if i := strings.Index(answer, marker); i >= 0 {
		r.T.Errorf("%s: %s shows another device: …%.300q", role, request, answer[max(0, i-150):])
	}
}

// outsiderState returns all that an admin can see of the devices outside the group, and that a request could change.
func (r *markerRig) outsiderState() string {
	r.T.Helper()
	state := r.Must("POST", "/query", `{"query":"SELECT deviceId, etag, version, status, tags, properties, connectionState, cloudToDeviceMessageCount FROM devices WHERE tags.site = 'rome'"}`)
	for _, path := range []string{"/devices/" + outsider + "/commands", "/devices/" + outsider + "/modules/m/commands", "/twins/" + outsider + "/modules/m", "/jobs/later-" + marker} {
		state += r.Must("GET", path, "")
	}
	type alarms struct {
		Alarms []struct {
			Key          string
			Acknowledged bool
			MutedUntil   any
		}
	}
	type retained struct {
		Topics []struct{ Topic, Payload any }
	}
	return state + fmt.Sprint(
		wiretest.AnswerOf[alarms](r.Node, "GET", "/alarms?key="+marker, ""),
		wiretest.AnswerOf[retained](r.Node, "GET", "/mqtt/topics?retained=true&filter="+outsider+"/%23", ""),
		wiretest.AnswerOf[struct{ Status string }](r.Node, "GET", "/campaigns/theirs", ""),
		wiretest.AnswerOf[struct{ MutedUntil any }](r.Node, "GET", "/alarm-rules/hot", ""))
}

// TestALimitedUserNeitherSeesNorChangesOtherDevices asks everything twice: before and after the devices
// outside the group exist. An answer that counts those devices has different numbers the second time.
func TestALimitedUserNeitherSeesNorChangesOtherDevices(t *testing.T) {
	slowInParallel(t)
	r := newMarkerRig(t)
	feeds, subscribers := r.openFeeds(), r.subscribeToEverything()
	routes, kafka, tables := r.readEverything(), r.askKafkaEverything(), r.askPostgresEverything()

	r.addOutsiders()
	r.wantTheAdminToSeeTheMarker()
	r.wantOnlyOwnActors()
	before := r.outsiderState()
	r.wantTheSame("the numbers", routes, r.readEverything())
	r.wantTheSame("the bytes", kafka, r.askKafkaEverything())
	r.wantTheAdminToSeeTheMarkerInPostgres()
	r.wantTheSame("the rows", tables, r.askPostgresEverything())
	r.wantOutsidersToBeMissing()
	r.wantOtherOperationsToBeClosed()
	r.changeEverything()
	r.useMQTT(subscribers)
	r.wantCleanFeeds(feeds)
	r.readEverything() // now with the operator's own jobs and campaigns
	if after := r.outsiderState(); after != before {
		t.Errorf("the other devices have changed from\n%s\nto\n%s", before, after)
	}
	for _, path := range []string{"/metrics", "/healthz"} {
		status, answer := r.Do("GET", r.Info.Admin+path, "")
		if r.wantNoMarker("anybody", path, answer); status != http.StatusOK {
			t.Errorf("%s returns %d", path, status)
		}
	}
}

func (r *markerRig) wantTheSame(what string, before, after map[string]string) {
	r.T.Helper()
	for request, was := range before {
		if now := after[request]; now != was {
			r.T.Errorf("%s: %s depend on other devices:\n%.900s\n%.900s", request, what, was, now)
		}
	}
}
