package peers

import (
	"crypto/aes"
	"crypto/cipher"
	"crypto/ed25519"
	"crypto/hkdf"
	"crypto/rand"
	"crypto/sha256"
	"crypto/tls"
	"crypto/x509"
	"crypto/x509/pkix"
	"errors"
	"fmt"
	"math/big"
	"sync"
	"time"
)

// keyPeriod is how long a key is in use.
const keyPeriod = 7 * 24 * time.Hour

var (
	errNoKey = errors.New("the other node does not have this hub's key; give all nodes the same hub.key")
	errClock = errors.New("cannot authenticate the other node, because its clock is in a different week and the cluster key changes weekly; check both clocks, then restart the node whose clock is wrong")
)

// keys are what both ports speak with: one for the packets of the gossip and one
// for TLS, derived from the hub key for a period of a week and accepted a period
// longer on each side, so that clocks may differ by days.
//
// Who holds the derived key is a process of the hub; the dates in certificates say
// nothing. The wall clock is read once, when the process starts, so that setting it
// breaks nothing later. A process that starts with a clock that is years off finds
// the others all the same: while it is alone it takes over the period that another
// process proves to have the key of, and accepts both from then on.
type keys struct {
	hub    string
	secret []byte
	wall   time.Time // at the start
	begun  time.Time // the same moment on the clock that nobody sets

	mu      sync.Mutex
	shift   int64 // from the period by its own clock to the one in use
	derived map[int64]*periodKeys
}

type periodKeys struct {
	packets     cipher.AEAD
	certificate tls.Certificate
	public      ed25519.PublicKey
}

func newKeys(hub string, secret []byte, now time.Time) (*keys, error) {
	k := &keys{hub: hub, secret: secret, wall: now, begun: time.Now(), derived: map[int64]*periodKeys{}}
	_, err := k.of(k.period()) // what can fail fails here
	return k, err
}

// own is the period by this process's clock.
func (k *keys) own() int64 {
	return k.wall.Add(time.Since(k.begun)).Unix() / int64(keyPeriod/time.Second)
}

// period is the one whose keys this process uses.
func (k *keys) period() int64 {
	own := k.own()
	k.mu.Lock()
	defer k.mu.Unlock()
	return own + k.shift
}

func (k *keys) follow(period int64) {
	own := k.own()
	k.mu.Lock()
	defer k.mu.Unlock()
	k.shift = period - own
}

func (k *keys) accepts(period int64) bool {
	near := func(p int64) bool { return p-1 <= period && period <= p+1 }
	return near(k.own()) || near(k.period())
}

// of gives the keys of a period that is accepted. Others are not kept.
func (k *keys) of(period int64) (*periodKeys, error) {
	k.mu.Lock()
	d := k.derived[period]
	k.mu.Unlock()
	if d != nil {
		return d, nil
	}
	d, err := k.derive(period)
	if err != nil {
		return nil, fmt.Errorf("cannot derive the cluster keys from the hub key: %w", err)
	}
	k.mu.Lock()
	defer k.mu.Unlock()
	if len(k.derived) >= 8 {
		clear(k.derived)
	}
	k.derived[period] = d
	return d, nil
}

func (k *keys) derive(period int64) (*periodKeys, error) {
	key, err := k.hkdf("packets", period)
	if err != nil {
		return nil, err
	}
	block, err := aes.NewCipher(key)
	if err != nil {
		return nil, err
	}
	packets, err := cipher.NewGCM(block)
	if err != nil {
		return nil, err
	}
	seed, err := k.hkdf("links", period)
	if err != nil {
		return nil, err
	}
	private := ed25519.NewKeyFromSeed(seed)
	public := private.Public().(ed25519.PublicKey)
	template := &x509.Certificate{
		SerialNumber: big.NewInt(period),
		Subject:      pkix.Name{CommonName: "gemello"},
		NotBefore:    time.Unix(0, 0),
		NotAfter:     time.Date(9999, 12, 31, 0, 0, 0, 0, time.UTC),
	}
	der, err := x509.CreateCertificate(rand.Reader, template, template, public, private)
	if err != nil {
		return nil, err
	}
	return &periodKeys{packets: packets, certificate: tls.Certificate{Certificate: [][]byte{der}, PrivateKey: private}, public: public}, nil
}

func (k *keys) hkdf(use string, period int64) ([]byte, error) {
	return hkdf.Key(sha256.New, k.secret, []byte(k.hub), fmt.Sprintf("gemello cluster %s %d", use, period), 32)
}

// check says which period a certificate is of, if its key is the hub's.
func (k *keys) check(c *x509.Certificate) (period int64, err error) {
	public, ok := c.PublicKey.(ed25519.PublicKey)
	if !ok || !c.SerialNumber.IsInt64() {
		return 0, errNoKey
	}
	period = c.SerialNumber.Int64()
	if k.accepts(period) {
		d, err := k.of(period)
		if err != nil {
			return 0, err
		}
		if !public.Equal(d.public) {
			return 0, errNoKey
		}
		return period, nil
	}
	seed, err := k.hkdf("links", period)
	if err != nil {
		return 0, err
	}
	if !public.Equal(ed25519.NewKeyFromSeed(seed).Public()) {
		return 0, errNoKey
	}
	return period, nil
}

// tls is the configuration of both sides. alone reports whether this process sees
// no other, and may then follow the period of the one it calls.
func (k *keys) tls(alone func() bool) (server, client *tls.Config) {
	current := func() (*tls.Certificate, error) {
		d, err := k.of(k.period())
		if err != nil {
			return nil, err
		}
		return &d.certificate, nil
	}
	verify := func(mayFollow bool) func(tls.ConnectionState) error {
		return func(s tls.ConnectionState) error {
			if len(s.PeerCertificates) == 0 {
				return errNoKey
			}
			period, err := k.check(s.PeerCertificates[0])
			switch {
			case err != nil:
				return err
			case k.accepts(period):
				return nil
			case mayFollow && alone():
				k.follow(period)
				return nil
			}
			return errClock
		}
	}
	server = &tls.Config{
		MinVersion:             tls.VersionTLS13,
		GetCertificate:         func(*tls.ClientHelloInfo) (*tls.Certificate, error) { return current() },
		ClientAuth:             tls.RequireAnyClientCert,
		VerifyConnection:       verify(false),
		SessionTicketsDisabled: true,
	}
	client = &tls.Config{
		MinVersion:           tls.VersionTLS13,
		ServerName:           "gemello",
		InsecureSkipVerify:   true, // VerifyConnection checks the key, which is all that counts
		VerifyConnection:     verify(true),
		GetClientCertificate: func(*tls.CertificateRequestInfo) (*tls.Certificate, error) { return current() },
	}
	return server, client
}

// A packet of the gossip is its format (1), the period of its key in 4 bytes, a
// nonce of 12, and the content sealed together with the first 5 bytes.
const (
	packetFormat   = 1
	packetHeader   = 5
	packetNonce    = 12
	packetOverhead = packetHeader + packetNonce + 16
)

func (k *keys) seal(content []byte) ([]byte, error) {
	period := k.period()
	d, err := k.of(period)
	if err != nil {
		return nil, err
	}
	b := make([]byte, packetHeader+packetNonce, len(content)+packetOverhead)
	b[0] = packetFormat
	b[1], b[2], b[3], b[4] = byte(period>>24), byte(period>>16), byte(period>>8), byte(period)
	rand.Read(b[packetHeader:])
	return d.packets.Seal(b, b[packetHeader:], content, b[:packetHeader]), nil
}

func (k *keys) open(packet []byte) ([]byte, error) {
	if len(packet) < packetOverhead || packet[0] != packetFormat {
		return nil, errNoKey
	}
	period := int64(packet[1])<<24 | int64(packet[2])<<16 | int64(packet[3])<<8 | int64(packet[4])
	if !k.accepts(period) {
		return nil, errNoKey
	}
	d, err := k.of(period)
	if err != nil {
		return nil, err
	}
	nonce := packet[packetHeader : packetHeader+packetNonce]
	content, err := d.packets.Open(nil, nonce, packet[packetHeader+packetNonce:], packet[:packetHeader])
	if err != nil {
		return nil, errNoKey
	}
	return content, nil
}
