package admission

import (
	"context"
	"errors"
	"strings"

	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/device/credential"
	"github.com/gemello/gemello/ingest"
	"github.com/gemello/gemello/ingest/mqtt/bus"
)

// What a device is refused for, beside the errors of its credential. They are parts of
// sentences.
var (
	errDisabled    = errors.New("is disabled")
	errFiltered    = errors.New("the IP filter rejects the address")
	errNoProof     = errors.New("the device sent neither a SAS token nor a client certificate")
	errCertificate = errors.New("the client certificate does not match the thumbprints of")
	errNoKeys      = errors.New("is not set up for SAS token authentication")
	errPassword    = errors.New("the password is not a key")
	errPolicy      = errors.New("does not exist or lacks the DeviceConnect permission")

	errNoHawkbitProof = errors.New("the hawkBit client sent neither a token nor a client certificate")
	errTargetToken    = errors.New("the TargetToken is not a key")
	errGatewayToken   = errors.New("the GatewayToken is not a key of a policy with the DeviceConnect permission")
)

// unknownNameError wraps device.ErrNotFound for a client that sent a name and a plain password. That
// client may also be a user whose password does not have the form of a secret.
type unknownNameError struct{ error }

func (e unknownNameError) Unwrap() error { return e.error }

const unknownNameRemedy = "fix the device ID that the client uses, or create the device with gemello device create ID; " +
	"to sign in as a user instead, send the secret that gemello user create printed as the password, which needs mqtt.broker; " +
	"for a password that many clients share, create a login with gemello mqtt logins set"

// remedies say what to do about an error. The first that fits counts.
var remedies = []struct {
	err  error
	text string
}{
	{device.ErrNotFound, "fix the device ID that the client uses, or create the device with gemello device create ID"},
	{device.ErrModuleNotFound, "fix the module ID that the client uses, or create the module with gemello device create ID --module M"},
	{errNotInScope, "make the gateway the device's parent, or point the device's GatewayHostName to its own gateway"},
	{errOtherEdge, "connect the other edge device directly to the hub"},
	{ErrNotEdge, "create an edge device with gemello device create ID --edge, and use its connection string"},
	{errDisabled, "enable the device if it should be able to connect"},
	{errRevoked, "lift the block with gemello ca unrevoke ID; the device then needs a new certificate"},
	{errNotIssued, "a certificate ends when a newer one is used or replaces it, and when its device is revoked or deleted; use the device's newest certificate, or issue one with gemello ca issue ID --csr FILE"},
	{errIssuedExpired, "the device can renew it over EST for 30 days after that time; later, issue a new one with gemello ca issue ID --csr FILE"},
	{errIssuedEarly, "check the clock of this node"},
	{errNeedsIssued, "configure the device with that certificate and its private key, and with no password or token"},
	{errFiltered, "check the rules with gemello ipfilter list, and add an accept rule if the address is yours"},
	{errNoProof, "configure the device with its connection string or a client certificate"},
	{errCertificate, "configure the device with its own certificate, or register this certificate's thumbprint in the hub"},
	{errProvisionedExpired, "give the device a new certificate and have it register again"},
	{errProvisionedRevoked, "give the device a new certificate from a CA that is not revoked, and have it register again"},
	{errNoKeys, "configure the device to send its client certificate, or change its authentication type to sas"},
	{errPassword, "use the SharedAccessKey from gemello connection-string --device ID as the password"},
	{errNoHawkbitProof, "configure the device's key as the client's target token, or configure a client certificate"},
	{errTargetToken, "use the SharedAccessKey from gemello connection-string --device ID as the target token"},
	{errGatewayToken, "use the SharedAccessKey from gemello connection-string --policy device as the gateway token"},
	{errPolicy, "use the device's own key, or a shared access policy with the DeviceConnect permission"},
	{errServicePolicy, "use a shared access policy with the ServiceConnect permission, as in the output of gemello connection-string --events"},
	{errPolicyKey, "compare the client's key with the output of gemello connection-string --policy NAME"},
	{credential.ErrExpired, "create a new SAS token; if the token was new, check the device's clock"},
	{credential.ErrSignature, "compare the device's key with the output of gemello connection-string --device ID; keys change when a device is created again"},
	{credential.ErrAudience, "create the SAS token for HOSTNAME/devices/ID, using one of this hub's host names and the device's own ID"},
	{credential.ErrToken, "configure the device to send a complete SAS token as its password: SharedAccessSignature sr=…&sig=…&se=…"},
	{credential.ErrCertificate, "give the device a certificate whose common name is its device ID, signed by a CA in tls.device_ca"},
	{device.ErrDeviceLimit, "the device can retry later; give the node more memory (limits.total_memory or its cgroup limit), or add a node"},
	{bus.ErrGuessing, "the client can retry in a few seconds; if this continues, find out who at that address is guessing"},
	{device.ErrBusy, "the device can retry later; if this continues, check gemello status and the throttle section of the configuration"},
	{context.DeadlineExceeded, "the device can retry; if this continues, check gemello status"},
}

// remediesOfCauses are for errors from before the hub was asked, by Refusal.Cause. Those
// that are missing say themselves what to do.
var remediesOfCauses = map[string]string{
	"user_name_mismatch":       "use the same device ID in the MQTT client ID and the user name, which is HOSTNAME/ID/?api-version=2021-04-12",
	"first_packet_not_connect": "use MQTT on this port; HTTPS and WebSocket clients must connect to the HTTPS port",
	"malformed_packet":         "check that the client uses MQTT 3.1.1 or 5",
}

// Explain says why a sign-in was refused and what to do about it; next is "" where the
// fact says it.
func Explain(r *ingest.Refusal) (fact, next string) {
	fact = strings.TrimPrefix(r.Err.Error(), ingest.ErrUnauthorized.Error()+": ")
	if fact == r.Cause && fact == "unauthorized" {
		fact = "the device was disabled, or its token expired, while it was connecting"
	}
	return fact, remedy(r, fact)
}

const trustRemedy = "install the CA as gemello trust describes, and connect to a host name listed in hostnames; " +
	"Mbed TLS (ESP32) needs the current ca.pem, and its version 2.28 cannot verify an IP address"

func remedy(r *ingest.Refusal, fact string) string {
	if errors.As(r.Err, new(unknownNameError)) {
		return unknownNameRemedy
	}
	for _, x := range remedies {
		if errors.Is(r.Err, x.err) {
			return x.text
		}
	}
	switch {
	case errors.Is(r.Err, ingest.ErrHandshakeAbandoned):
		return "the client probably does not trust the certificate; " + trustRemedy
	case r.Cause != "tls":
		return remediesOfCauses[r.Cause]
	case strings.Contains(fact, "first record does not look like a TLS handshake"):
		return "enable TLS in the client; this port requires it"
	case strings.Contains(fact, "client offered"):
		return `search the node's log for "rejected a TLS client"; that line names the setting that allows this client`
	case strings.Contains(fact, "remote error"): // the client's own alert
		return "the client does not trust the hub's certificate; " + trustRemedy
	}
	return ""
}
