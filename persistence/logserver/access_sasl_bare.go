package logserver

import (
	"bufio"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// After version 0 of the handshake a client sends the mechanism's messages as they
// are, each after its size, and expects answers of the same form. Kafka has had
// requests for this since 1.0, but clients that are still in use, such as
// kafka-python 2.0 and sarama before 1.39, don't send them unless told to.

// bareAnswer is an answer that is written without the header of a response.
type bareAnswer struct{ *kmsg.SASLAuthenticateResponse }

func (a bareAnswer) append(dst []byte) []byte {
	dst = binary.BigEndian.AppendUint32(dst, uint32(len(a.SASLAuthBytes)))
	return append(dst, a.SASLAuthBytes...)
}

// serveBare reads a message of the mechanism and answers it. There is no way to say
// what is wrong with one: an error closes the connection, which clients take for a
// refusal.
func (s *server) serveBare(c *conn, src *bufio.Reader) error {
	var head [4]byte
	if err := s.awaitFrame(c, src, head[:]); err != nil {
		return err
	}
	size := binary.BigEndian.Uint32(head[:])
	if size > freeFrame {
		return fmt.Errorf("the SASL message after SaslHandshake version 0 has %d bytes; at most %d are allowed", size, freeFrame)
	}
	c.nc.SetReadDeadline(time.Now().Add(frameTimeout))
	message := make([]byte, size)
	if _, err := io.ReadFull(src, message); err != nil {
		return err
	}
	body := kmsg.NewPtrSASLAuthenticateRequest()
	body.SASLAuthBytes = message
	r := &request{conn: c, handler: s.table[kmsg.SASLAuthenticate.Int16()], ctx: c.ctx, body: body}
	if err := c.admit(r); err != nil {
		return err
	}
	r.handler.served.Inc()
	resp, err := s.saslAuthenticate(r)
	if err == nil {
		if answer := resp.(*kmsg.SASLAuthenticateResponse); answer.ErrorCode == 0 {
			r.reply(bareAnswer{answer})
			return nil
		}
		err = errors.New(kerr.SaslAuthenticationFailed.Message)
	}
	r.reply(nil)
	return err
}
