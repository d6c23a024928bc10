package est

import (
	"bytes"
	"crypto/x509"
	"encoding/asn1"
	"encoding/base64"
	"encoding/hex"
	"encoding/pem"
	"errors"
	"fmt"
	"net/http/httptest"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/device/enrollment"
	"github.com/gemello/gemello/device/issuance"
	"github.com/gemello/gemello/ingest"
)

func wantCertificates(t testing.TB, w *httptest.ResponseRecorder, contentType string, want ...*x509.Certificate) {
	t.Helper()
	got, err := DecodeCertificates(w.Body.Bytes())
	if w.Code != 200 || err != nil || !slices.EqualFunc(got, want, (*x509.Certificate).Equal) {
		t.Fatalf("%d %s: %d certificates, %v", w.Code, w.Body, len(got), err)
	}
	if h := w.Header(); h.Get("Content-Type") != contentType || h.Get("Content-Transfer-Encoding") != "base64" {
		t.Errorf("the headers are %v", h)
	}
}

func wantError(t testing.TB, w *httptest.ResponseRecorder, status int, text string) {
	t.Helper()
	h, body := w.Header(), w.Body.String()
	if w.Code != status || !strings.Contains(body, text) || strings.Count(body, "\n") != 1 || h.Get("Content-Type") != "text/plain; charset=utf-8" {
		t.Errorf("got %d %q with %v, want %d and %q", w.Code, body, h, status, text)
	}
	if challenged := strings.Contains(fmt.Sprint(h), "WWW-Authenticate:[Basic realm="); challenged != (status == 401) {
		t.Errorf("status %d has the headers %v", w.Code, h)
	}
}

func TestAResponseIsCertsOnlyCMSInShortLines(t *testing.T) {
	// This is what openssl crl2pkcs7 -nocrl writes around one certificate, here an empty sequence.
	const want = "302706092a864886f70d010702a01a30180201013100300b06092a864886f70d010701a00230003100"
	body, err := EncodeCertificates([]*x509.Certificate{{Raw: []byte{0x30, 0}}})
	if der, _ := decodeBase64(body); err != nil || hex.EncodeToString(der) != want {
		t.Errorf("got %x, %v", der, err)
	}
	for line := range strings.Lines(newRig(t).call("GET", "cacerts", "").Body.String()) {
		if len(line) > 65 || !strings.HasSuffix(line, "\n") {
			t.Errorf("the line %q would not fit into a PEM file", line)
		}
	}
}

func TestOnlyAClientLikeStrongSwanGetsOneLine(t *testing.T) {
	r := newRig(t)
	for _, c := range []struct {
		body, agent string
		lines       bool
	}{{r.body(), "", false}, {r.body(), "curl/8", true}, {r.body() + "\n", "", true}} {
		w := r.call("POST", "simplereenroll", c.body, showing(r.leaf), header("User-Agent", c.agent))
		if wantCertificates(t, w, typeIssued, r.leaf); strings.Contains(w.Body.String(), "\n") != c.lines {
			t.Errorf("the agent %q got %q", c.agent, w.Body)
		}
	}
}

func TestOperationsThatNeedNoCredentials(t *testing.T) {
	r := newRig(t)
	wantCertificates(t, r.call("GET", "cacerts", ""), "application/pkcs7-mime", r.ca, r.serverCA)
	wantCertificates(t, r.call("GET", "plant/cacerts", ""), "application/pkcs7-mime", r.ca, r.serverCA)
	if w := r.call("GET", "csrattrs", ""); w.Code != 204 || w.Body.Len() > 0 {
		t.Errorf("csrattrs: %d %s", w.Code, w.Body)
	}
	for _, unknown := range []string{"", "serverkeygen", "fullcmc", "a/b/cacerts", "%0A"} {
		wantError(t, r.call("POST", unknown, ""), 404, "not an EST operation")
	}
	wantError(t, r.call("GET", "simpleenroll", ""), 405, "POST")
	wantError(t, r.call("GET", "cacerts", "", from(filtered.String())), 401, "unauthorized")
	r.err = issuance.ErrNoCA
	wantError(t, r.call("GET", "cacerts", ""), 404, "no CA")
}

func TestEveryUsualEncodingOfARequestIsAccepted(t *testing.T) {
	r := newRig(t)
	text, file := r.body(), string(pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE REQUEST", Bytes: r.csr}))
	for _, body := range []string{
		text, text + "\n", text[:64] + "\r\n" + text[64:] + "\r\n", " " + text[:7] + "\t " + text[7:],
		file, "\ufeff" + file, "\ufeff" + text, "-----BEGIN PRIVATE KEY-----\nAAAA\n-----END PRIVATE KEY-----\n" + file,
		strings.ReplaceAll(file, "\n", ""),                                  // curl --data
		strings.ReplaceAll(file, "\n", " "),                                 // echo $CSR
		"\xff\xfe" + strings.Join(strings.Split(file, ""), "\x00") + "\x00", // > in Windows PowerShell
	} {
		r.got = nil
		w := r.call("POST", "simpleenroll", body, password("aa:bb", rightKey), header("Content-Type", "Application/PKCS10; charset=utf-8"), header("Content-Transfer-Encoding", "binary"))
		wantCertificates(t, w, "application/pkcs7-mime; smime-type=certs-only", r.leaf)
		if !bytes.Equal(r.got, r.csr) || r.applicant.ID != "aa:bb" {
			t.Errorf("%q: the enroller got %x for %s", body, r.got, r.applicant.ID)
		}
	}
}

func TestABadBodyIsListedAndGoesNoFurther(t *testing.T) {
	r := newRig(t)
	for _, c := range []struct {
		body, contentType string
		status            int
		text              string
	}{
		{"", typeRequest, 400, "in base64"},
		{string(r.csr), typeRequest, 400, "in base64"},
		{"-----BEGIN PRIVATE KEY-----\nAAAA\n-----END PRIVATE KEY-----\n", typeRequest, 400, "must be a certificate request"},
		{strings.Repeat("A", maxBody+4), typeRequest, 413, "more than 16384 bytes"},
		{r.body(), "application/x-www-form-urlencoded", 415, typeRequest},
	} {
		r.refusals = nil
		wantError(t, r.call("POST", "simpleenroll", c.body, password("d1", rightKey), header("Content-Type", c.contentType)), c.status, c.text)
		wantError(t, r.call("POST", "simplereenroll", c.body, showing(r.leaf), header("Content-Type", c.contentType)), c.status, c.text)
		if r.got != nil || len(r.refusals) != 2 || r.refusals[0].Client != "registrations/d1" || r.refusals[1].Client != "d1" {
			t.Errorf("%.20q: passed on %x, and listed %v", c.body, r.got, r.refusals)
		}
	}
}

func TestWhichCredentialsCount(t *testing.T) {
	r := newRig(t)
	wantError(t, r.call("POST", "simpleenroll", r.body()), 401, "HTTP Basic")
	wantError(t, r.call("POST", "simpleenroll", r.body(), header("Authorization", "SharedAccessSignature sr=a")), 401, "HTTP Basic")
	wantError(t, r.call("POST", "simpleenroll", r.body(), password("d1", "")), 401, "HTTP Basic")
	wantError(t, r.call("POST", "simpleenroll", r.body(), password("d1", "wrong"), showing(r.ca)), 401, "HTTP Basic")
	wantError(t, r.call("POST", "simplereenroll", r.body(), password("d1", rightKey)), 401, "use simpleenroll")
	wantError(t, r.call("POST", "simplereenroll", r.body(), showing(r.ca)), 401, "use simpleenroll")
	if r.got != nil {
		t.Fatal("a request without the right credentials was passed on")
	}
	wantCertificates(t, r.call("POST", "simpleenroll", r.body(), showing(r.ca)), typeIssued, r.leaf)
	if a := r.applicant; a.ID != "devices" || len(a.PeerCertificates) != 1 {
		t.Errorf("the applicant is %+v", a)
	}
	wantCertificates(t, r.call("POST", "simplereenroll", r.body(), showing(r.leaf), password("other", rightKey)), typeIssued, r.leaf)
	if q := r.renewal; q.DeviceID != "d1" || q.Presented != r.leaf || q.Validity != 0 || q.Way != issuance.EST {
		t.Errorf("the renewal is %+v", q)
	}
}

func TestErrorsGetTheirStatus(t *testing.T) {
	r := newRig(t)
	for _, c := range []struct {
		err         error
		status      int
		text, retry string
	}{
		{fmt.Errorf("%w: weak key", issuance.ErrRequest), 400, "weak key", ""},
		{issuance.ErrCredential, 401, errNotRenewable.text, ""},
		{device.ErrNotFound, 401, errNotRenewable.text, ""},
		{issuance.ErrRevoked, 403, "revoked", ""},
		{issuance.ErrDisabled, 403, "disabled", ""},
		{&enrollment.Failure{Message: "a linked hub"}, 403, "a linked hub", ""},
		{&issuance.ThrottledError{RetryAfter: time.Minute}, 429, "too often", "60"},
		{&ingest.Throttled{What: "registrations", Wait: time.Millisecond}, 429, "registrations", "1"},
		{issuance.ErrNoCA, 503, "no CA", ""},
		{errors.New("partition 3\nis down"), 503, "try again", "5"},
	} {
		r.err = c.err
		w := r.call("POST", "simplereenroll", r.body(), showing(r.leaf))
		if wantError(t, w, c.status, c.text); w.Header().Get("Retry-After") != c.retry {
			t.Errorf("%v: the headers are %v", c.err, w.Header())
		}
	}
}

func TestGuessingIsThrottledWithoutLockingOthersOut(t *testing.T) {
	r := newRig(t)
	try := func(id, key string, status int, options ...option) {
		t.Helper()
		if w := r.call("POST", "simpleenroll", r.body(), append(options, password(id, key))...); w.Code != status {
			t.Fatalf("%s with %s: %d %s, want %d", id, key, w.Code, w.Body, status)
		}
	}
	for range guessesPerID {
		try("d1", rightKey, 200)
		try("d1", "wrong", 401)
	}
	try("D1", rightKey, 429)
	try("d2", rightKey, 200)
	try("d1", rightKey, 200, from("192.0.2.2:1"))
	for i := range guessesPerAddress - guessesPerID {
		try(fmt.Sprint("other-", i), "wrong", 401)
	}
	try("d2", rightKey, 429)
	r.now += errGuessing.Wait
	try("d1", rightKey, 200)
}

// withPassword returns a request with a challengePassword. Its signature is no longer valid.
func withPassword(t testing.TB, csr []byte, text string) string {
	t.Helper()
	type attribute struct {
		Type   asn1.ObjectIdentifier
		Values []string `asn1:"set"`
	}
	var q struct {
		Info struct {
			Version      int
			Subject, Key asn1.RawValue
			Attributes   []attribute `asn1:"tag:0"`
		}
		Algorithm, Signature asn1.RawValue
	}
	if _, err := asn1.Unmarshal(csr, &q); err != nil {
		t.Fatal(err)
	}
	q.Info.Attributes = []attribute{{asn1.ObjectIdentifier{1, 2, 840, 113549, 1, 9, 7}, []string{text}}}
	der, err := asn1.Marshal(q)
	if err != nil {
		t.Fatal(err)
	}
	return base64.StdEncoding.EncodeToString(der)
}

func TestARequestThatIsBoundToAnotherConnectionIsRefused(t *testing.T) {
	r, encode := newRig(t), base64.StdEncoding.EncodeToString
	for text, status := range map[string]int{encode([]byte("this session")): 200, encode([]byte("that session")): 400, "a password": 200} {
		if w := r.call("POST", "simplereenroll", withPassword(t, r.csr, text), showing(r.leaf)); w.Code != status {
			t.Errorf("%s: %d %s", text, w.Code, w.Body)
		}
	}
}

// A body is either refused with one line of text, or reaches the issuer as DER that any encoding gives too.
func FuzzBody(f *testing.F) {
	r := newRig(f)
	f.Add(r.body(), typeRequest, "d1")
	f.Add(withPassword(f, r.csr, "dGhhdCBzZXNzaW9u"), typeRequest+"; a=b", "a:b")
	f.Add(string(pem.EncodeToMemory(&pem.Block{Type: "NEW CERTIFICATE REQUEST", Bytes: r.csr})), typeRequest, "")
	f.Add("AA\r\n==", "text/plain", "\n")
	f.Fuzz(func(t *testing.T, body, contentType, id string) {
		for _, operation := range []string{"simpleenroll", "simplereenroll"} {
			r.got, r.refusals = nil, nil
			w := r.call("POST", operation, body, password(id, rightKey), showing(r.leaf), header("Content-Type", contentType))
			if r.got == nil {
				if wantError(t, w, w.Code, ""); !slices.Contains([]int{400, 413, 415}, w.Code) || len(r.refusals) != 1 {
					t.Fatalf("%d %s, with the refusals %v", w.Code, w.Body, r.refusals)
				}
				continue
			}
			wantCertificates(t, w, typeIssued, r.leaf)
			again, err := decodeRequest(base64.StdEncoding.AppendEncode(nil, r.got))
			if err != nil || !bytes.Equal(again, r.got) || len(r.got) > issuance.MaxRequestBytes {
				t.Fatalf("the issuer got %x, which is read again as %x, %v", r.got, again, err)
			}
		}
	})
}
