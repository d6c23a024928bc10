package websocket

import (
	"bytes"
	"crypto/sha1"
	"encoding/base64"
	"errors"
	"io"
	"net"
	"net/http"
	"slices"
	"strings"
	"time"
)

// Path is where SDKs ask for a WebSocket (azure-iot-wire 0), and ServiceBusPath where clients of
// Event Hubs and the service SDK for Python do. MQTTPath is the default of general MQTT clients.
const (
	Path           = "/$iothub/websocket"
	ServiceBusPath = "/$servicebus/websocket"
	MQTTPath       = "/mqtt"
)

// Handles reports whether a request is for one of these paths.
func Handles(r *http.Request) bool {
	path := strings.TrimSuffix(r.URL.Path, "/")
	return strings.EqualFold(path, Path) || strings.EqualFold(path, ServiceBusPath) || path == MQTTPath ||
		path == "" && has(r.Header, "Upgrade", "websocket") // the provisioning clients of the SDK for C#
}

// Handler upgrades requests and hands their connections on.
type Handler struct {
	// Protocols are the subprotocols; each function takes a connection over and
	// returns while it is served.
	Protocols map[string]func(net.Conn)
	// Reserve takes a place for a connection, which release gives back, or says
	// that there is none; nil: there always is.
	Reserve func() (release func(), ok bool)
	// Refused is told of each request that is not upgraded; nil: nobody is.
	Refused func(r *http.Request, why error)
}

// guid is what RFC 6455 1.3 joins the client's key with.
const guid = "258EAFA5-E914-47DA-95CA-C5AB0DC85B11"

// ServeHTTP upgrades one request. What is no upgrade, or offers no subprotocol
// that is served here, is refused.
func (h *Handler) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	key := r.Header.Get("Sec-WebSocket-Key")
	raw, err := base64.StdEncoding.DecodeString(key)
	switch {
	case r.Method != http.MethodGet || !has(r.Header, "Connection", "upgrade") || !has(r.Header, "Upgrade", "websocket"):
		h.refuse(w, r, http.StatusUpgradeRequired, "this path accepts only WebSocket connections")
		return
	case r.Header.Get("Sec-WebSocket-Version") != "13":
		w.Header().Set("Sec-WebSocket-Version", "13")
		h.refuse(w, r, http.StatusUpgradeRequired, "Sec-WebSocket-Version must be 13")
		return
	case err != nil || len(raw) != 16:
		h.refuse(w, r, http.StatusBadRequest, "Sec-WebSocket-Key must be 16 bytes, encoded as base64")
		return
	}
	name, serve := h.choose(r.Header)
	if serve == nil {
		h.refuse(w, r, http.StatusBadRequest, "none of the requested subprotocols is supported; request mqtt or AMQPWSB10")
		return
	}
	release := func() {}
	if h.Reserve != nil {
		ok := false
		if release, ok = h.Reserve(); !ok {
			w.Header().Set("Retry-After", "10")
			h.refuse(w, r, http.StatusServiceUnavailable, "too many connections")
			return
		}
	}
	hijacker, ok := w.(http.Hijacker)
	if !ok {
		release()
		h.refuse(w, r, http.StatusHTTPVersionNotSupported, "use HTTP/1.1")
		return
	}
	nc, rw, err := hijacker.Hijack()
	if err != nil {
		release()
		return
	}
	// What the client sent behind its request is in the server's buffer.
	early, _ := rw.Reader.Peek(rw.Reader.Buffered())
	var in io.Reader = nc
	if len(early) > 0 {
		in = io.MultiReader(bytes.NewReader(bytes.Clone(early)), nc)
	}
	sum := sha1.Sum([]byte(key + guid))
	nc.SetWriteDeadline(time.Now().Add(closeTime))
	_, err = io.WriteString(nc, "HTTP/1.1 101 Switching Protocols\r\nUpgrade: websocket\r\nConnection: Upgrade\r\nSec-WebSocket-Accept: "+
		base64.StdEncoding.EncodeToString(sum[:])+"\r\nSec-WebSocket-Protocol: "+name+
		"\r\nDate: "+time.Now().UTC().Format(http.TimeFormat)+"\r\n\r\n") // a gateway without a clock signs its token by this date
	if err != nil {
		nc.Close()
		release()
		return
	}
	nc.SetDeadline(time.Time{})
	serve(newConn(nc, in, release))
}

// choose returns the first subprotocol of the client's that is served here, as the
// client spells it.
func (h *Handler) choose(header http.Header) (string, func(net.Conn)) {
	for _, line := range header["Sec-Websocket-Protocol"] {
		for name := range strings.SplitSeq(line, ",") {
			name = strings.TrimSpace(name)
			for known, serve := range h.Protocols {
				if strings.EqualFold(name, known) {
					return name, serve
				}
			}
		}
	}
	return "", nil
}

// has reports whether a header's list holds a word, without case.
func has(h http.Header, key, word string) bool {
	return slices.ContainsFunc(strings.Split(strings.Join(h.Values(key), ","), ","), func(s string) bool {
		return strings.EqualFold(strings.TrimSpace(s), word)
	})
}

func (h *Handler) refuse(w http.ResponseWriter, r *http.Request, status int, why string) {
	if h.Refused != nil {
		h.Refused(r, errors.New("websocket: "+why))
	}
	if status == http.StatusUpgradeRequired {
		w.Header().Set("Upgrade", "websocket")
	}
	http.Error(w, "websocket: "+why, status)
}
