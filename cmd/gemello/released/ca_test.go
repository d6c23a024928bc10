package released_test

import (
	"crypto"
	"crypto/tls"
	"crypto/x509"
	"encoding/json"
	"encoding/pem"
	"fmt"
	"strings"

	"github.com/gemello/gemello/cmd/gemello/cli"
	"github.com/gemello/gemello/cmd/gemello/cmdtest"
	"github.com/gemello/gemello/features/certificates/catest"
	"github.com/gemello/gemello/hub/config/configtest"
	"github.com/gemello/gemello/internal/textfile"
)

// The devices to which the CA has issued a certificate.
const (
	releasedCertified = "lamp"
	releasedRevoked   = "stolen"
)

// writeCertificates creates a CA, issues two certificates that last as long as the CA, and revokes one.
func (p *releasedPlant) writeCertificates() {
	p.CLI("ca", "create")
	p.CA = p.CLI("ca", "show", "--pem")
	p.Certificates = map[string]string{}
	for _, id := range []string{releasedCertified, releasedRevoked} {
		p.CLI("device", "create", id)
		p.issue(id)
		p.signIn(id).close()
	}
	p.CLI("ca", "revoke", releasedRevoked)
}

func (p *releasedPlant) requestFile(key crypto.Signer, id string) string {
	return configtest.File(p.T, "request", string(catest.CSR(key, id)))
}

// issue gives a device a new key and certificate.
func (p *releasedPlant) issue(id string) {
	key := catest.Key()
	p.Certificates[id] = p.CLI("ca", "issue", id, "--csr", p.requestFile(key, id), "--valid", "10000d") +
		catest.PEM("PRIVATE KEY", catest.Must(x509.MarshalPKCS8PrivateKey(key)))
}

func (p *releasedPlant) certificate(id string) tls.Certificate {
	text := []byte(p.Certificates[id])
	return catest.Must(tls.X509KeyPair(text, text))
}

func (p *releasedPlant) checkCertificates() {
	p.want("the CA", p.CLI("ca", "show", "--pem"), p.CA)
	for flag, want := range map[string]string{
		"--revoked=false": fmt.Sprintf("[{%s valid {%X}}]", releasedCertified, p.certificate(releasedCertified).Leaf.SerialNumber),
		"--revoked":       fmt.Sprintf("[{%s revoked {}}]", releasedRevoked),
	} {
		var holders []struct {
			DeviceID, State string
			Certificate     struct{ Serial string }
		}
		if err := json.Unmarshal([]byte(p.CLI("ca", "certificates", flag, "--json")), &holders); err != nil {
			p.T.Fatal(err)
		}
		p.want("ca certificates "+flag, holders, want)
	}
	_, text := overHTTPS(p.KilledHub, newRequest(p.KilledHub, "GET", "https://localhost/crl", ""))
	block, _ := pem.Decode(text)
	if block == nil {
		p.T.Fatalf("the CRL is %q", text)
	}
	var serials []string
	for _, e := range catest.Must(x509.ParseRevocationList(block.Bytes)).RevokedCertificateEntries {
		serials = append(serials, e.SerialNumber.String())
	}
	p.want("the serial numbers in the CRL", serials, fmt.Sprintf("[%s]", p.certificate(releasedRevoked).Leaf.SerialNumber))
}

// checkCAIssues checks that the hub can sign with the release's key, and that the revoked device stays
// locked out.
func (p *releasedPlant) checkCAIssues() {
	p.issue(releasedCertified)
	if err := p.certificate(releasedCertified).Leaf.CheckSignatureFrom(catest.Must(textfile.Certificates([]byte(p.CA)))[0]); err != nil {
		p.T.Errorf("the release's CA has not signed the new certificate: %v", err)
	}
	revoked := p.trySignIn(releasedRevoked)
	defer revoked.close()
	p.want("the CONNACK code for the revoked certificate", revoked.connected.ReturnCode(), "5") // not authorized
	code, _, stderr := cmdtest.Shell{}.Run(p.T, "ca", "issue", releasedRevoked, "--csr", p.requestFile(catest.Key(), releasedRevoked), "--data", p.Data)
	if code != cli.ExitFailed || !strings.Contains(stderr, "unrevoke") {
		p.T.Errorf("a certificate for the revoked device: exit code %d, %s", code, stderr)
	}
}
