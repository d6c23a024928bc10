package config

import (
	"cmp"
	"fmt"
	"net"
	"net/netip"
	"strconv"
	"strings"
	"time"

	"github.com/gemello/gemello/internal/bytesize"
	"github.com/gemello/gemello/internal/duration"
)

// Duration is a span in configuration.
type Duration time.Duration

func (d Duration) String() string { return duration.Format(time.Duration(d)) }

// MarshalText writes the form that UnmarshalText reads.
func (d Duration) MarshalText() ([]byte, error) { return []byte(d.String()), nil }

// UnmarshalText reads "1h30m", "250ms" or "7d".
func (d *Duration) UnmarshalText(b []byte) error {
	v, err := duration.Parse(string(b))
	*d = Duration(v)
	return err
}

// Size is a number of bytes in configuration: "64MiB", "10GiB", "1000".
type Size int64

func (s Size) String() string { return bytesize.Format(int64(s)) }

// MarshalText writes the form that UnmarshalText reads.
func (s Size) MarshalText() ([]byte, error) { return []byte(s.String()), nil }

// UnmarshalText reads a whole number with an optional binary unit.
func (s *Size) UnmarshalText(b []byte) error {
	n, err := bytesize.Parse(string(b))
	if err != nil {
		return err
	}
	*s = Size(n)
	return nil
}

// Error is a bad setting: the one line says where it was set, the key,
// the value, what is allowed and what to do.
type Error struct {
	Origin  string // file:line, flag or variable; empty for a default
	Key     string
	Value   string
	Allowed string // a noun phrase that follows "expected"
	Reason  string // instead of Allowed: why a well-formed value cannot be used
	Remedy  string // empty: correct the value where it was set
}

func (e *Error) Error() string {
	var b strings.Builder
	switch e.Origin {
	case "":
		b.WriteString(e.Key)
	case "--" + e.Key: // the flag already names the key
		b.WriteString(e.Origin)
	default:
		b.WriteString(e.Origin + ": " + e.Key)
	}
	switch {
	case e.Reason != "":
		fmt.Fprintf(&b, ": cannot use %s: %s", QuoteValue(e.Value), e.Reason)
	case e.Value == "":
		fmt.Fprintf(&b, ": a value is required; expected %s", e.Allowed)
	default:
		fmt.Fprintf(&b, ": invalid value %s; expected %s", QuoteValue(e.Value), e.Allowed)
	}
	if remedy := cmp.Or(e.Remedy, e.bracketsRemedy()); remedy != "" {
		fmt.Fprintf(&b, "; %s", remedy)
	}
	return OneLine(b.String())
}

// bracketsRemedy returns advice for a key that expects a host and a port but was given an IPv6
// address without brackets, and "" for any other mistake. Such a value is not accepted, because
// fd00::1:80 is also an address without a port.
func (e *Error) bracketsRemedy() string {
	i := strings.LastIndexByte(e.Value, ':')
	if i < 0 || !strings.Contains(e.Allowed, ":PORT") {
		return ""
	}
	host, port := e.Value[:i], e.Value[i+1:]
	if a, err := netip.ParseAddr(host); err != nil || !a.Is6() || !validPort(port, 0) {
		return ""
	}
	return "write an IPv6 address in brackets, as in " + net.JoinHostPort(host, port)
}

// As makes an Error count as a usage error.
func (e *Error) As(target any) bool {
	u, ok := target.(**UsageError)
	if ok {
		*u = &UsageError{text: e.Error()}
	}
	return ok
}

// QuoteValue shows a value on one line, cut when long: a query may be pages.
func QuoteValue(s string) string {
	if r := []rune(s); len(r) > 80 {
		s = string(r[:77]) + "..."
	}
	return strconv.Quote(s)
}
