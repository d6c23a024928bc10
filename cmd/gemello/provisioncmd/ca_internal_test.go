package provisioncmd

import (
	"crypto/x509"
	"testing"

	"github.com/gemello/gemello/features/certificates/catest"
	"github.com/gemello/gemello/hub/config/configtest"
)

func TestCAFilesMayBeInDER(t *testing.T) {
	ca := catest.NewCompanyCA(t, "devices", nil, nil)
	binary, err := readCAFiles(configtest.File(t, "file", string(ca.Raw)), configtest.File(t, "file", string(catest.Must(x509.MarshalPKCS8PrivateKey(ca.Key)))), "")
	if err != nil || binary.Certificate != ca.PEM() || binary.Key != ca.KeyPEM() {
		t.Errorf("files in DER give %v", err)
	}
}
