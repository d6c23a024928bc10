package signin

import (
	"bytes"
	"encoding/binary"
	"io"
	"net"
	"testing"

	"github.com/twmb/franz-go/pkg/kmsg"
)

func TestARejectedSignInOmitsTheSecrets(t *testing.T) {
	for version := range int16(3) {
		rejection := func(message string) []byte {
			response := kmsg.SASLAuthenticateResponse{Version: version, ErrorCode: 58, ErrorMessage: &message}
			frame := response.AppendTo(make([]byte, 8+version/2)) // version 2 has tags in its header
			binary.BigEndian.PutUint32(frame, uint32(len(frame)-4))
			return frame
		}
		client, server := net.Pipe()
		go func() {
			defer server.Close()
			_, _ = server.Read(make([]byte, 1024)) // the Metadata request
			if _, err := server.Read(make([]byte, 1024)); err == nil {
				_, _ = server.Write(rejection("neither opensesame nor eyJhbGciOi… is valid"))
			}
		}()
		conn := Redact(client, "opensesame")
		// An earlier request makes the sign-in a re-authentication.
		if _, err := conn.Write(kmsg.NewRequestFormatter().AppendRequest(nil, &kmsg.MetadataRequest{}, 0)); err != nil {
			t.Fatal(err)
		}
		request := &kmsg.SASLAuthenticateRequest{Version: version, SASLAuthBytes: []byte("n,,\x01auth=Bearer eyJhbGciOiJub25l\x01\x01")}
		if _, err := conn.Write(kmsg.NewRequestFormatter().AppendRequest(nil, request, 0)); err != nil {
			t.Fatal(err)
		}
		if got, err := io.ReadAll(conn); err != nil || !bytes.Equal(got, rejection("neither *** nor ***… is valid")) {
			t.Errorf("version %d: got %q, %v", version, got, err)
		}
	}
}
