package pki

import (
	"crypto/ecdsa"
	"crypto/tls"
	"errors"
	"fmt"
	"slices"
	"strings"
)

// suites are what clients of TLS 1.2 are admitted with: forward secrecy and authenticated
// encryption only.
var suites = [...]uint16{
	tls.TLS_ECDHE_ECDSA_WITH_AES_128_GCM_SHA256,
	tls.TLS_ECDHE_RSA_WITH_AES_128_GCM_SHA256,
	tls.TLS_ECDHE_ECDSA_WITH_AES_256_GCM_SHA384,
	tls.TLS_ECDHE_RSA_WITH_AES_256_GCM_SHA384,
	tls.TLS_ECDHE_ECDSA_WITH_CHACHA20_POLY1305_SHA256,
	tls.TLS_ECDHE_RSA_WITH_CHACHA20_POLY1305_SHA256,
}

// legacySuite is the only one of some firmware. Its padding has been attacked by timing
// more than once, so it has to be asked for; crypto/tls takes it after all others.
const legacySuite = tls.TLS_ECDHE_RSA_WITH_AES_128_CBC_SHA256

// TLSConfig is what listeners serve with: TLS 1.2 or 1.3 and the suites above. A client
// certificate is asked for, not required, and the request names no authorities: Java
// devices show one only then (azure-iot-wire 14). Session ticket keys rotate as Go rotates
// them.
func (id *Identity) TLSConfig() *tls.Config {
	c := &tls.Config{
		MinVersion:   tls.VersionTLS12,
		CipherSuites: slices.Clone(suites[:]),
		ClientAuth:   tls.RequestClientCert,
		// It is asked before anything is refused, the version included.
		GetConfigForClient: func(hello *tls.ClientHelloInfo) (*tls.Config, error) {
			id.tell(hello)
			return nil, nil
		},
		GetCertificate: func(hello *tls.ClientHelloInfo) (*tls.Certificate, error) {
			c, _ := id.choose(hello)
			return c, nil
		},
	}
	if id.o.LegacySuites {
		c.CipherSuites = append(c.CipherSuites, legacySuite)
		c.VerifyConnection = func(s tls.ConnectionState) error {
			if s.CipherSuite == legacySuite {
				id.legacy.Add(1)
			}
			return nil
		}
	}
	return c
}

// LegacyHandshakes is how many clients were admitted for Options.LegacySuites alone.
func (id *Identity) LegacyHandshakes() uint64 { return id.legacy.Load() }

// choose returns the first certificate that the client can take, else the first of all
// and why the client can't take it.
func (id *Identity) choose(hello *tls.ClientHelloInfo) (*tls.Certificate, error) {
	first := id.current[0].Load()
	unfit := fits(hello, first)
	if unfit == nil {
		return first, nil
	}
	for i := range id.current[1:] {
		c := id.current[1+i].Load()
		err := fits(hello, c)
		if err == nil {
			return c, nil
		}
		if errors.Is(err, errNoCurve) { // all else would do
			unfit = err
		}
	}
	return first, unfit
}

// curves are those of crypto/tls for ECDHE. A client that names none takes all by
// RFC 8422, and is refused by crypto/tls none the less.
var curves = [...]tls.CurveID{tls.CurveP256, tls.CurveP384, tls.CurveP521, tls.X25519, tls.X25519MLKEM768}

var errNoCurve = errors.New("the TLS client offers no elliptic curve that the hub supports")

// fits tells whether a handshake with the certificate can succeed. The client's own
// doubts are its own: it may call the hub by another name, and many that don't list the
// curve of the certificate take it.
func fits(hello *tls.ClientHelloInfo, c *tls.Certificate) error {
	h := *hello
	h.ServerName = ""
	h.SupportedCurves = append([]tls.CurveID{tls.CurveP256, tls.CurveP384, tls.CurveP521}, hello.SupportedCurves...)
	if err := h.SupportsCertificate(c); err != nil {
		return err
	}
	if !slices.ContainsFunc(hello.SupportedCurves, func(id tls.CurveID) bool { return slices.Contains(curves[:], id) }) {
		return errNoCurve
	}
	return nil
}

// tell logs a client that will be refused for what it offers, and what helps.
func (id *Identity) tell(hello *tls.ClientHelloInfo) {
	shown, err := id.choose(hello)
	if err == nil {
		return
	}
	offers := func(suite uint16) bool { return slices.Contains(hello.CipherSuites, suite) }
	_, ecdsaKey := shown.PrivateKey.(*ecdsa.PrivateKey)
	onlyECDSA := ecdsaKey && len(id.current) == 1
	var next string
	switch {
	case !slices.ContainsFunc(hello.SupportedVersions, func(v uint16) bool { return v == tls.VersionTLS12 || v == tls.VersionTLS13 }):
		next = "configure the client to use TLS 1.2 or 1.3"
	case errors.Is(err, errNoCurve):
		next = "configure the client to send the supported_groups extension with P-256"
	case onlyECDSA && (slices.ContainsFunc(suites[:], offers) || id.o.LegacySuites && offers(legacySuite)):
		next = "the client accepts only RSA certificates; set tls.cert and tls.key to a certificate with an RSA key"
	case !id.o.LegacySuites && offers(legacySuite) && onlyECDSA:
		next = "set tls.legacy_suites: true, and set tls.cert and tls.key to a certificate with an RSA key; docs/guides/move-from-azure.md lists the firmware that needs this"
	case !id.o.LegacySuites && offers(legacySuite):
		next = "set tls.legacy_suites: true to allow this client; docs/guides/move-from-azure.md lists the firmware that needs this"
	case slices.ContainsFunc(suites[:], offers):
		next = "configure the client to accept SHA-256 signatures"
	default:
		next = "configure the client to offer ECDHE with AES-GCM or ChaCha20"
	}
	remote := ""
	if hello.Conn != nil {
		remote = hello.Conn.RemoteAddr().String()
	}
	id.o.Logger.Info("rejected a TLS client", "remote", remote, "cause", err.Error(), "suites", suiteNames(hello.CipherSuites), "next", next)
}

// renegotiationInfo stands among a client's suites and is none (RFC 5746).
const renegotiationInfo = 0x00ff

// maxNames is how many suites are named; a client may offer thousands.
const maxNames = 8

func suiteNames(offered []uint16) string {
	offered = slices.DeleteFunc(slices.Clone(offered), func(s uint16) bool { return s == renegotiationInfo })
	var names []string
	for _, s := range offered[:min(len(offered), maxNames)] {
		names = append(names, tls.CipherSuiteName(s))
	}
	if more := len(offered) - maxNames; more > 0 {
		names = append(names, fmt.Sprintf("and %d more", more))
	}
	return strings.Join(names, ", ")
}
