package operators

import (
	"bufio"
	"bytes"
	"context"
	"fmt"
	"net"
	"time"

	"github.com/eclipse/paho.golang/packets"
	"golang.org/x/sync/errgroup"

	"github.com/gemello/gemello/bench"
)

// In each minute of event time, a device sends one reading per second and then pauses, which ends
// its session.
const (
	readings = 50
	spike    = 20 // the number of the reading whose temperature jumps
	// burst is how many readings each device sends before all wait for their acknowledgements. It
	// bounds the disorder of the log to as many seconds.
	burst = 5
)

func siteOf(device int) string { return fmt.Sprintf("site-%02d", device%50) }

// telemetry returns a reading of a device in the minute that begins at a time. Readings count from 1.
func telemetry(device int, minute time.Time, reading int) []byte {
	temperature := 20 + (device+reading)%10
	if reading == spike {
		temperature += 60
	}
	t := minute.Add(time.Duration(reading)*time.Second + time.Duration(device%1000)*time.Millisecond)
	return fmt.Appendf(nil, `{"ts":%q,"reading":%d,"temperature":%d.5,"humidity":%d.25,"status":"running"}`,
		stamp(t), reading, temperature, 40+device%20)
}

// sender is the MQTT connection of one device.
type sender struct {
	net.Conn
	in    *bufio.Reader
	topic string
}

func dial(ctx context.Context, address string, login bench.Login) (*sender, error) {
	conn, err := (&net.Dialer{}).DialContext(ctx, "tcp", address)
	if err != nil {
		return nil, err
	}
	s := &sender{conn, bufio.NewReader(conn), "devices/" + login.DeviceID + "/messages/events/"}
	var out bytes.Buffer
	_, _ = (&packets.Connect{ // a buffer does not fail
		ProtocolName: "MQTT", ProtocolVersion: 5, ClientID: login.DeviceID, CleanStart: true, Properties: &packets.Properties{},
		Username: login.User, UsernameFlag: true, Password: []byte(login.Password), PasswordFlag: true,
	}).WriteTo(&out)
	if err := s.exchange(out.Bytes(), 1); err != nil {
		conn.Close()
		return nil, fmt.Errorf("cannot connect device %s: %w", login.DeviceID, err)
	}
	return s, nil
}

// exchange writes packets at once, and waits for their acknowledgements.
func (s *sender) exchange(out []byte, count int) error {
	if err := s.SetDeadline(time.Now().Add(2 * time.Minute)); err != nil {
		return err
	}
	if _, err := s.Write(out); err != nil {
		return err
	}
	for range count {
		p, err := packets.ReadPacket(s.in)
		if err != nil {
			return err
		}
		const firstFailure = 0x80 // of MQTT's reason codes
		code := byte(firstFailure)
		switch answer := p.Content.(type) {
		case *packets.Connack:
			code = answer.ReasonCode
		case *packets.Puback:
			code = answer.ReasonCode
		}
		if code >= firstFailure {
			return fmt.Errorf("the node answered with %s", p)
		}
	}
	return nil
}

// sendTelemetry sends the readings of so many minutes of event time. A last message from each device is
// an hour later, and closes all windows.
func sendTelemetry(ctx context.Context, address string, logins []bench.Login, start time.Time, minutes int) error {
	senders := make([]*sender, len(logins))
	for i, login := range logins {
		s, err := dial(ctx, address, login)
		if err != nil {
			return err
		}
		defer s.Close()
		senders[i] = s
	}
	send := func(minute, first, count int) error {
		var g errgroup.Group
		for i, s := range senders {
			g.Go(func() error {
				var out bytes.Buffer
				for reading := first; reading < first+count; reading++ {
					payload := telemetry(i, start.Add(time.Duration(minute)*time.Minute), reading)
					_, _ = (&packets.Publish{Topic: s.topic, QoS: 1, PacketID: uint16(reading), Payload: payload, Properties: &packets.Properties{}}).WriteTo(&out) // a buffer does not fail
				}
				return s.exchange(out.Bytes(), count)
			})
		}
		if err := g.Wait(); err != nil {
			return fmt.Errorf("cannot send the telemetry: %w", err)
		}
		return ctx.Err()
	}
	for n := 0; n < minutes*readings; n += burst {
		if err := send(n/readings, n%readings+1, burst); err != nil {
			return err
		}
	}
	return send(minutes+60, 1, 1)
}
