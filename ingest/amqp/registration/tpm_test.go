package registration

import (
	"bytes"
	"encoding/base64"
	"errors"
	"io"
	"net"
	"reflect"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/gemello/gemello/device/enrollment"
	"github.com/gemello/gemello/ingest"
	"github.com/gemello/gemello/ingest/amqp/codec"
	"github.com/gemello/gemello/ingest/amqp/peer"
)

// usableKey is a storage root key on the curve P-256.
var usableKey, _ = base64.StdEncoding.DecodeString("AFoAIwALAAMEcgAAAAYAgABDABAAAwAQACBrF9Hy4SxCR/i85uVjpEDydwN9gS3rM6D0oTlF2JjClgAgT+NC4v4af5uO5+tKfA+eFivOM1drMV7Oy7ZAaDe/UfU=")

const saslHeader = "AMQP\x03\x01\x00\x00"

// saslClient writes SASL frames itself, because go-amqp has no custom mechanisms.
type saslClient struct {
	*rig
	conn net.Conn
}

func (r *rig) beginSASL() (saslClient, []codec.Symbol) {
	c := saslClient{r, r.dial("")}
	_, err := io.WriteString(c.conn, saslHeader)
	r.must(err)
	_, err = io.ReadFull(c.conn, make([]byte, len(saslHeader)))
	r.must(err)
	return c, c.read().(*codec.SASLMechanisms).Mechanisms
}

func (c saslClient) read() codec.Body {
	c.t.Helper()
	var head [codec.HeaderSize]byte
	_, err := io.ReadFull(c.conn, head[:])
	c.must(err)
	h, err := codec.ReadHeader(head)
	c.must(err)
	if h.Size > codec.MinMaxFrame {
		c.t.Errorf("a SASL frame has %d bytes, which the C SDK refuses", h.Size)
	}
	b := make([]byte, h.Size-codec.HeaderSize)
	_, err = io.ReadFull(c.conn, b)
	c.must(err)
	body, err := codec.ReadBody(b)
	c.must(err)
	return body
}

// send sends a frame and returns the server's answer.
func (c saslClient) send(body codec.Body) codec.Body {
	c.t.Helper()
	b, at := codec.BeginFrame(nil, codec.FrameSASL, 0)
	_, err := c.conn.Write(codec.EndFrame(body.Append(b), at))
	c.must(err)
	return c.read()
}

func tpmInit(endorsementKey []byte) *codec.SASLInit {
	return &codec.SASLInit{Mechanism: "TPM", Response: append([]byte("\x000ne1\x00pump-1\x00"), endorsementKey...)}
}

func tpmResponse(data []byte) *codec.SASLResponse {
	return &codec.SASLResponse{Response: append([]byte{0}, data...)}
}

// activationBlob sends the keys and returns the blob. It is as strict as Java's SDK.
func (c saslClient) activationBlob(endorsementKey, storageRootKey []byte) (blob []byte) {
	c.t.Helper()
	controls := []byte{0x00, 0x80, 0xC1}
	for i, frame := range []codec.Body{tpmInit(endorsementKey), tpmResponse(storageRootKey), tpmResponse(nil)} {
		answer := c.send(frame)
		challenge, ok := answer.(*codec.SASLChallenge)
		if !ok || challenge.Challenge[0] != controls[i] || (i == 0) != (len(challenge.Challenge) == 1) {
			c.t.Fatalf("answer %d is %+v", i, answer)
		}
		blob = append(blob, challenge.Challenge[1:]...)
	}
	return blob
}

func (c saslClient) expectOutcome(last codec.Body, want uint8) {
	c.t.Helper()
	if got := c.send(last); !reflect.DeepEqual(got, &codec.SASLOutcome{Code: want}) {
		c.t.Errorf("got %+v, want the outcome %d", got, want)
	}
}

func TestATPMSignsInEvenIfItIsSlow(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := newRig(t, peer.Limits{HandshakeTime: 10 * time.Second})
		endorsementKey, blob := []byte("with\x00zeros"), bytes.Repeat([]byte("odd"), 301)
		r.registrar.challenge = func(a *ingest.Applicant) ([]byte, error) {
			if a.Scope != "0ne1" || a.ID != "pump-1" || !bytes.Equal(a.EndorsementKey, endorsementKey) || string(a.StorageRootKey) != "srk" {
				t.Errorf("the registrar got %+v", a)
			}
			return blob, nil
		}
		c, offered := r.beginSASL()
		if want := []codec.Symbol{"MSSBCBS", "ANONYMOUS", "PLAIN", "EXTERNAL", "TPM"}; !slices.Equal(offered, want) {
			t.Errorf("the mechanisms are %v, want %v", offered, want)
		}
		if got := c.activationBlob(endorsementKey, []byte("srk")); !bytes.Equal(got, blob) {
			t.Errorf("got the blob %q", got)
		}
		<-time.After(20 * time.Second)
		c.expectOutcome(tpmResponse([]byte("good")), codec.SASLOK)
	})
}

func TestATPMThatNeverAnswersIsDisconnected(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := newRig(t, peer.Limits{})
		r.registrar.challenge = func(*ingest.Applicant) ([]byte, error) { return []byte("blob"), nil }
		c, _ := r.beginSASL()
		c.activationBlob(usableKey, usableKey)
		c.must(c.conn.SetReadDeadline(time.Now().Add(2 * activationTimeout)))
		if _, err := io.ReadAll(c.conn); err != nil {
			t.Errorf("the connection is still open: %v", err)
		}
	})
}

func TestATPMIsRefusedOnlyAtTheEnd(t *testing.T) {
	for name, tc := range map[string]struct {
		err     error
		token   string
		outcome uint8
	}{
		"wrong token":  {nil, "wrong", codec.SASLAuth},
		"not enrolled": {ingest.ErrUnauthorized, "good", codec.SASLAuth},
		"unavailable":  {errors.New("the partition is moving"), "good", codec.SASLTransient},
	} {
		t.Run(name, func(t *testing.T) {
			r := newRig(t, peer.Limits{})
			r.registrar.challenge = func(*ingest.Applicant) ([]byte, error) { return []byte("blob"), tc.err }
			c, _ := r.beginSASL()
			c.activationBlob(usableKey, usableKey)
			c.expectOutcome(tpmResponse([]byte(tc.token)), tc.outcome)
		})
	}
}

func TestMalformedTPMMessagesAreRefused(t *testing.T) {
	r := newRig(t, peer.Limits{})
	r.registrar.challenge = func(*ingest.Applicant) ([]byte, error) { return nil, ingest.ErrUnauthorized }
	for _, frames := range [][]codec.Body{
		{&codec.SASLInit{Mechanism: "TPM"}},
		{&codec.SASLInit{Mechanism: "TPM", Response: []byte("0ne1\x00pump-1\x00a\x00b")}},
		{tpmInit(usableKey), &codec.SASLResponse{}},
		{tpmInit(usableKey), &codec.SASLResponse{Response: []byte{0x80}}},
		{tpmInit(usableKey), tpmInit(usableKey)},
		{tpmInit(usableKey), tpmResponse(make([]byte, 60_000))},
	} {
		c, _ := r.beginSASL()
		for _, frame := range frames[:len(frames)-1] {
			c.send(frame)
		}
		c.expectOutcome(frames[len(frames)-1], codec.SASLAuth)
	}
}

// FuzzNames checks the parsers of what a client sends before it is authenticated.
func FuzzNames(f *testing.F) {
	f.Add(string(tpmInit(usableKey).Response))
	f.Add("amqps://host/" + address)
	f.Add("0ne1/registrations/" + strings.Repeat("%41", 200))
	f.Fuzz(func(t *testing.T, text string) {
		fromInit, key, err := parseTPMInit([]byte(text))
		if err == nil && (!strings.HasPrefix(text, "\x00"+fromInit.scope) || !strings.HasSuffix(text, "\x00"+string(key))) {
			t.Errorf("%q was read as %v and %q", text, fromInit, key)
		}
		fromUser, _ := parseUser(text)
		for _, n := range []name{fromInit, fromUser} {
			if max(len(n.scope), len(n.id)) > enrollment.MaxID+1 {
				t.Errorf("%q was read as %v, which is too long", text, n)
			}
		}
	})
}
