package mqtt

import (
	"strconv"
	"strings"
	"time"

	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/ingest"
)

// The topics of the provisioning service (azure-iot-wire 10.2).
const (
	topicProvisioning    = "$dps/"
	topicRegister        = "$dps/registrations/PUT/iotdps-register"
	topicOperationStatus = "$dps/registrations/GET/iotdps-get-operationstatus"
	topicRegistrationRes = "$dps/registrations/res/"
)

const registrationsWord = "registrations"

// parseApplicantName reads a user name of the form SCOPE/registrations/ID/…, and reports whether
// the client wants to register.
//
// A device may be named "registrations". Its user name, HOST/registrations/?…, and the user name of
// its modules, HOST/registrations/MODULE/?…, look like an applicant's, so the client ID decides: a
// device's client ID is what follows the host, and an applicant's is its registration ID.
func parseApplicantName(userName, clientID string) (scope, id string, ok bool) {
	scope, rest, _ := strings.Cut(userName, "/")
	word, id, _ := strings.Cut(rest, "/")
	if !strings.EqualFold(word, registrationsWord) {
		return "", "", false
	}
	if end := strings.IndexAny(id, "/?"); end >= 0 {
		id = id[:end]
	}
	if id == "" || strings.HasPrefix(id, "api-version=") {
		return "", "", false
	}
	name, _, module := strings.Cut(clientID, "/")
	if strings.EqualFold(name, registrationsWord) && (module || !strings.EqualFold(id, registrationsWord)) {
		return "", "", false
	}
	return scope, ingest.Unescape(id), true
}

// isJavaApplicant recognizes the SDK for Java, which gives the API version as its own version.
func isJavaApplicant(userName string) bool {
	_, version, _ := strings.Cut(userName, "&ClientVersion=")
	return device.KnownAPIVersion(version) || isJava(version)
}

// registrationRequest is what the topic of an applicant's PUBLISH asks for.
type registrationRequest struct {
	poll      bool
	rid       string // as sent; firmware may leave it out
	operation string
}

// parseRegistrationTopic reads a topic that an applicant publishes to, and reports whether the
// topic is a request.
func parseRegistrationTopic(topic string) (r registrationRequest, ok bool) {
	path, query, _ := strings.Cut(topic, "?")
	path = strings.TrimSuffix(path, "/")
	r.poll = path == topicOperationStatus
	// The request ID returns in the topic of the response, which must not contain a wildcard.
	if !r.poll && path != topicRegister || strings.ContainsAny(query, "+#") {
		return registrationRequest{}, false
	}
	for pair := range strings.SplitSeq(query, "&") {
		switch name, value, _ := strings.Cut(pair, "="); name {
		case "$rid":
			r.rid = value
		case "operationId":
			r.operation = ingest.Unescape(value)
		}
	}
	return r, true
}

// responseTopic returns the topic on which the request is answered.
func (r registrationRequest) responseTopic(res ingest.RegistrationResponse) string {
	topic := topicRegistrationRes + strconv.Itoa(res.Status) + "/?$rid=" + r.rid
	if res.RetryAfter > 0 {
		topic += "&retry-after=" + strconv.Itoa(int((res.RetryAfter+time.Second-1)/time.Second))
	}
	return topic
}
