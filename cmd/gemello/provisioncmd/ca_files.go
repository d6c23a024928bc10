package provisioncmd

import (
	"cmp"
	"encoding/pem"
	"errors"
	"fmt"
	"strings"

	"github.com/gemello/gemello/cmd/gemello/cli"
	"github.com/gemello/gemello/features/certificates/authority"
	"github.com/gemello/gemello/features/certificates/certificateapi"
	"github.com/gemello/gemello/features/provisioning/enrollments"
	"github.com/gemello/gemello/internal/textfile"
)

// readCAFiles reads a company's CA. keyFile and chainFile may be empty.
func readCAFiles(certFile, keyFile, chainFile string) (ca certificateapi.NewCA, _ error) {
	if certFile == "" {
		return ca, errors.New("to import a CA, specify the file with its certificate with --cert")
	}
	for _, file := range []string{certFile, chainFile} {
		if file == "" {
			continue
		}
		certs, err := enrollments.ReadCertificates(file)
		if err != nil {
			return ca, err
		}
		ca.Certificate += certificateapi.PEM(certs)
	}
	keyFile = cmp.Or(keyFile, certFile)
	b, err := textfile.Read(keyFile)
	if err != nil {
		return ca, err
	}
	if _, err := authority.ParseKey(b); err == nil { // DER
		ca.Key = string(pem.EncodeToMemory(&pem.Block{Type: "PRIVATE KEY", Bytes: b}))
		return ca, nil
	}
	blocks, err := textfile.Blocks(b)
	if err != nil {
		return ca, fmt.Errorf("%s: %w", keyFile, err)
	}
	for i := range blocks {
		if strings.HasSuffix(blocks[i].Type, "PRIVATE KEY") {
			ca.Key += string(pem.EncodeToMemory(&blocks[i].Block))
		}
	}
	if ca.Key == "" {
		return ca, fmt.Errorf("%s contains no private key; specify the CA's key with --key", keyFile)
	}
	return ca, nil
}

// readCSR returns the certificate request of a file, or of standard input for -, as PEM. It leaves
// out a private key that the file may also contain.
func readCSR(a *cli.App, file string) (string, error) {
	var b []byte
	var err error
	if file == "-" {
		file = cli.StdinName
		b, err = textfile.ReadFrom(a.Stdin, file)
	} else {
		b, err = textfile.Read(file)
	}
	if err != nil {
		return "", err
	}
	der, err := authority.RequestDER(b)
	if err != nil {
		return "", fmt.Errorf("%s: %w", file, err)
	}
	return string(pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE REQUEST", Bytes: der})), nil
}
