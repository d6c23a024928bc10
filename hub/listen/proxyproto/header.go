package proxyproto

import (
	"bytes"
	"encoding/binary"
	"errors"
	"io"
	"net/netip"
	"strconv"
	"strings"
)

// ErrHeader says that a balancer's connection begins with something else than a header.
var ErrHeader = errors.New("the connection did not start with a PROXY protocol header; configure the load balancer to send the header, or remove its address from listeners.proxies")

const (
	signature1 = "PROXY "
	signature2 = "\r\n\r\n\x00\r\nQUIT\n"
	// mostText is the longest header of version 1, its line end included.
	mostText = 107
)

// ReadHeader reads a header, and no byte after it. The source is not valid when there is
// none: the balancer speaks for itself, as in a health check, or does not know it. The
// error is io.EOF when the peer sent nothing at all.
func ReadHeader(r io.Reader) (source netip.AddrPort, err error) {
	// Headers of either version have more bytes than that.
	var begin [len(signature2)]byte
	if _, err := io.ReadFull(r, begin[:]); err != nil {
		return source, err
	}
	switch {
	case string(begin[:]) == signature2:
		return readBinary(r)
	case bytes.HasPrefix(begin[:], []byte(signature1)):
		return readText(r, begin[:])
	}
	return source, ErrHeader
}

// readText reads the rest of a line such as "PROXY TCP4 192.0.2.1 10.0.0.1 56324 8883".
func readText(r io.Reader, line []byte) (source netip.AddrPort, err error) {
	var next [1]byte
	for line[len(line)-1] != '\n' {
		if len(line) == mostText {
			return source, ErrHeader
		}
		if _, err := io.ReadFull(r, next[:]); err != nil {
			return source, unfinished(err)
		}
		line = append(line, next[0])
	}
	text, ok := strings.CutSuffix(string(line), "\r\n")
	words := strings.Split(text, " ")
	if !ok {
		return source, ErrHeader
	}
	if words[1] == "UNKNOWN" {
		return source, nil
	}
	if len(words) != 6 {
		return source, ErrHeader
	}
	from, err1 := netip.ParseAddr(words[2])
	port, err2 := strconv.ParseUint(words[4], 10, 16)
	is4 := words[1] == "TCP4"
	if err1 != nil || err2 != nil || from.Zone() != "" || !is4 && words[1] != "TCP6" || is4 != from.Is4() {
		return source, ErrHeader
	}
	return netip.AddrPortFrom(from.Unmap(), uint16(port)), nil
}

// readBinary reads what follows signature2:
//
//	1 byte   version 2 in the upper half, command in the lower
//	1 byte   family in the upper half, transport in the lower
//	2 bytes  length of the rest: addresses of source and destination, their ports, extensions
func readBinary(r io.Reader) (source netip.AddrPort, err error) {
	var head [4]byte
	if _, err := io.ReadFull(r, head[:]); err != nil {
		return source, unfinished(err)
	}
	const local, proxy = 0x20, 0x21
	if head[0] != local && head[0] != proxy {
		return source, ErrHeader
	}
	address := 0 // its length
	if head[0] == proxy {
		switch head[1] {
		case 0x11: // TCP over IPv4
			address = 4
		case 0x21: // TCP over IPv6
			address = 16
		}
	}
	rest := int(binary.BigEndian.Uint16(head[2:]))
	if address > 0 {
		used := 2*address + 4
		if rest < used {
			return source, ErrHeader
		}
		b := make([]byte, used)
		if _, err := io.ReadFull(r, b); err != nil {
			return source, unfinished(err)
		}
		from, _ := netip.AddrFromSlice(b[:address])
		source = netip.AddrPortFrom(from.Unmap(), binary.BigEndian.Uint16(b[2*address:]))
		rest -= used
	}
	if _, err := io.CopyN(io.Discard, r, int64(rest)); err != nil {
		return netip.AddrPort{}, unfinished(err)
	}
	return source, nil
}

// unfinished is the error of a read within a header.
func unfinished(err error) error {
	if errors.Is(err, io.EOF) {
		return io.ErrUnexpectedEOF
	}
	return err
}
