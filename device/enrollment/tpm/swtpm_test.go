package tpm

import (
	"bytes"
	"crypto/hmac"
	"crypto/rand"
	"crypto/sha256"
	"encoding/binary"
	"fmt"
	"io"
	"net"
	"net/netip"
	"os/exec"
	"testing"
	"time"

	"github.com/google/go-tpm/tpm2"

	"github.com/gemello/gemello/internal/freeport"
)

// softwareTPM is a connection to a swtpm process that the test has started.
type softwareTPM struct {
	t    *testing.T
	conn net.Conn
}

func startTPM(t *testing.T) *softwareTPM {
	t.Helper()
	if testing.Short() {
		t.Skip("slow: runs in make test-all")
	}
	if _, err := exec.LookPath("swtpm"); err != nil {
		t.Skip("swtpm is not installed")
	}
	address, err := freeport.Loopback()
	if err != nil {
		t.Fatal(err)
	}
	port := netip.MustParseAddrPort(address).Port()
	process := exec.Command("swtpm", "socket", "--tpm2", "--tpmstate", "dir="+t.TempDir(), "--flags", "not-need-init,startup-clear", "--terminate",
		"--server", fmt.Sprintf("type=tcp,bindaddr=127.0.0.1,port=%d", port))
	var output bytes.Buffer
	process.Stderr = &output
	if err := process.Start(); err != nil {
		t.Fatal(err)
	}
	ended := make(chan struct{})
	go func() { _ = process.Wait(); close(ended) }()
	t.Cleanup(func() { _ = process.Process.Kill(); <-ended })
	for deadline := time.After(time.Minute); ; {
		select {
		case <-ended:
			t.Fatalf("swtpm has ended: %s", &output)
		case <-deadline:
			t.Fatal("swtpm does not accept connections")
		case <-time.After(10 * time.Millisecond):
		}
		if conn, err := net.Dial("tcp", address); err == nil {
			t.Cleanup(func() { conn.Close() })
			conn.SetDeadline(time.Now().Add(5 * time.Minute))
			return &softwareTPM{t, conn}
		}
	}
}

// Send implements transport.TPM.
func (s *softwareTPM) Send(command []byte) ([]byte, error) {
	if _, err := s.conn.Write(command); err != nil {
		return nil, err
	}
	response := make([]byte, 6) // the tag and the size
	if _, err := io.ReadFull(s.conn, response); err != nil {
		return nil, err
	}
	response = append(response, make([]byte, binary.BigEndian.Uint32(response[2:])-6)...)
	_, err := io.ReadFull(s.conn, response[6:])
	return response, err
}

// primary is a key in a TPM.
type primary struct {
	tpm2.NamedHandle
	public []byte
}

// create makes a primary key. A TPM holds only three keys at a time, so the caller flushes the key.
func (s *softwareTPM) create(hierarchy tpm2.TPMHandle, template tpm2.TPMTPublic) primary {
	s.t.Helper()
	key, err := tpm2.CreatePrimary{PrimaryHandle: hierarchy, InPublic: tpm2.New2B(template)}.Execute(s)
	if err != nil {
		s.t.Fatal(err)
	}
	return primary{tpm2.NamedHandle{Handle: key.ObjectHandle, Name: key.Name}, tpm2.Marshal(key.OutPublic)}
}

func (s *softwareTPM) flush(handles ...tpm2.TPMHandle) {
	s.t.Helper()
	for _, h := range handles {
		if _, err := (tpm2.FlushContext{FlushHandle: h}).Execute(s); err != nil {
			s.t.Fatal(err)
		}
	}
}

// sign imports the key in an activation blob with the commands that the Azure SDKs use, and returns
// the key's HMAC of a message.
func (s *softwareTPM) sign(endorsement, parent primary, blob, message []byte) ([]byte, error) {
	field := fields(s.t, blob)
	session, closeSession, err := tpm2.PolicySession(s, tpm2.TPMAlgSHA256, 16)
	if err != nil {
		s.t.Fatal(err)
	}
	defer func() { _ = closeSession() }()
	if _, err := (tpm2.PolicySecret{AuthHandle: tpm2.TPMRHEndorsement, PolicySession: session.Handle(), NonceTPM: session.NonceTPM()}).Execute(s); err != nil {
		s.t.Fatal(err)
	}
	activated, err := tpm2.ActivateCredential{
		ActivateHandle: parent.NamedHandle, KeyHandle: tpm2.AuthHandle{Handle: endorsement.Handle, Name: endorsement.Name, Auth: session},
		CredentialBlob: tpm2.TPM2BIDObject{Buffer: field[0]}, Secret: tpm2.TPM2BEncryptedSecret{Buffer: field[1]},
	}.Execute(s)
	if err != nil {
		return nil, fmt.Errorf("cannot activate the credential: %w", err)
	}
	public := tpm2.BytesAs2B[tpm2.TPMTPublic](field[4])
	imported, err := tpm2.Import{
		ParentHandle: parent.NamedHandle, EncryptionKey: tpm2.TPM2BData{Buffer: activated.CertInfo.Buffer}, ObjectPublic: public,
		Duplicate: tpm2.TPM2BPrivate{Buffer: field[2]}, InSymSeed: tpm2.TPM2BEncryptedSecret{Buffer: field[3]},
		Symmetric: tpm2.TPMTSymDef{
			Algorithm: tpm2.TPMAlgAES, KeyBits: tpm2.NewTPMUSymKeyBits(tpm2.TPMAlgAES, tpm2.TPMKeyBits(128)), Mode: tpm2.NewTPMUSymMode(tpm2.TPMAlgAES, tpm2.TPMAlgCFB),
		},
	}.Execute(s)
	if err != nil {
		return nil, fmt.Errorf("cannot import the key: %w", err)
	}
	key, err := tpm2.Load{ParentHandle: parent.NamedHandle, InPrivate: imported.OutPrivate, InPublic: public}.Execute(s)
	if err != nil {
		return nil, fmt.Errorf("cannot load the key: %w", err)
	}
	defer s.flush(key.ObjectHandle)
	signed, err := tpm2.Hmac{
		Handle: tpm2.AuthHandle{Handle: key.ObjectHandle, Name: key.Name, Auth: tpm2.PasswordAuth(nil)},
		Buffer: tpm2.TPM2BMaxBuffer{Buffer: message}, HashAlg: tpm2.TPMAlgSHA256,
	}.Execute(s)
	if err != nil {
		return nil, fmt.Errorf("cannot sign: %w", err)
	}
	return signed.OutHMAC.Buffer, nil
}

func mustWrap(t *testing.T, endorsement, parent primary, secret []byte) []byte {
	t.Helper()
	blob, err := Wrap(rand.Reader, endorsement.public, parent.public, secret)
	if err != nil {
		t.Fatal(err)
	}
	return blob
}

func TestATPMSignsWithTheWrappedSecret(t *testing.T) {
	s := startTPM(t)
	p384 := tpm2.ECCSRKTemplate
	p384.NameAlg = tpm2.TPMAlgSHA384
	p384.Unique = tpm2.NewTPMUPublicID(tpm2.TPMAlgECC, &tpm2.TPMSECCPoint{})
	p384.Parameters = tpm2.NewTPMUPublicParms(tpm2.TPMAlgECC, &tpm2.TPMSECCParms{CurveID: tpm2.TPMECCNistP384, Symmetric: tpm2.TPMTSymDefObject{
		Algorithm: tpm2.TPMAlgAES, KeyBits: tpm2.NewTPMUSymKeyBits(tpm2.TPMAlgAES, tpm2.TPMKeyBits(256)), Mode: tpm2.NewTPMUSymMode(tpm2.TPMAlgAES, tpm2.TPMAlgCFB),
	}})
	for name, templates := range map[string][2]tpm2.TPMTPublic{
		"RSA": {tpm2.RSAEKTemplate, tpm2.RSASRKTemplate}, "P-256": {tpm2.ECCEKTemplate, tpm2.ECCSRKTemplate}, "P-384": {tpm2.ECCEKTemplate, p384},
	} {
		endorsement, parent := s.create(tpm2.TPMRHEndorsement, templates[0]), s.create(tpm2.TPMRHOwner, templates[1])
		for _, size := range []int{16, 64, 200} {
			secret, message := bytes.Repeat([]byte{byte(size)}, size), []byte("audience\n1700000000")
			mac := hmac.New(sha256.New, secret)
			mac.Write(message)
			got, err := s.sign(endorsement, parent, mustWrap(t, endorsement, parent, secret), message)
			if want := mac.Sum(nil); err != nil || !bytes.Equal(got, want) {
				t.Errorf("%s, a secret of %d bytes: got %x and %v, want %x", name, size, got, err, want)
			}
		}
		s.flush(endorsement.Handle, parent.Handle)
	}
}

func TestBothKeysMustBeInTheSameTPM(t *testing.T) {
	enrolled, other := startTPM(t), startTPM(t)
	enrolledKey, enrolledParent := enrolled.create(tpm2.TPMRHEndorsement, tpm2.ECCEKTemplate), enrolled.create(tpm2.TPMRHOwner, tpm2.ECCSRKTemplate)
	otherKey, otherParent := other.create(tpm2.TPMRHEndorsement, tpm2.ECCEKTemplate), other.create(tpm2.TPMRHOwner, tpm2.ECCSRKTemplate)
	// The other device claims the enrolled endorsement key, which is public.
	blob := mustWrap(t, enrolledKey, otherParent, []byte("secret"))
	if _, err := other.sign(otherKey, otherParent, blob, nil); err == nil {
		t.Error("the other TPM has imported the secret")
	}
	if _, err := enrolled.sign(enrolledKey, enrolledParent, blob, nil); err == nil {
		t.Error("the enrolled TPM has imported a secret for another storage root key")
	}
	if _, err := enrolled.sign(enrolledKey, enrolledParent, mustWrap(t, enrolledKey, enrolledParent, []byte("secret")), nil); err != nil {
		t.Errorf("the enrolled TPM with its own keys: %v", err)
	}
}
