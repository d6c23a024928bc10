package mqtt

import (
	"regexp"
	"strconv"
	"unicode/utf8"

	"github.com/gemello/gemello/internal/loglimit"
)

// maxShown bounds what the log shows of a text that a client chose, in bytes.
const maxShown = 200

// secret finds what no log may hold: clients put tokens, connection strings and keys where
// they don't belong, such as into the user name.
var secret = regexp.MustCompile(`(?i)sharedaccess|sig(=|%3d)|[a-z0-9+/]{40,}(=|%3d)|` + userSecretPattern)

// userSecretPattern matches the beginning of a user's secret.
const userSecretPattern = `gemello_[0-9a-f]{24}`

var containsUserSecret = regexp.MustCompile(userSecretPattern)

// longestKey is how far behind what is shown a key may end that begins in it.
const longestKey = 100

// visible is a client's text as the log shows it: bounded, up to the first secret, and
// with control characters that a terminal would obey written out.
func visible[T string | []byte](text T) string {
	s := string(text[:min(len(text), maxShown+longestKey)])
	cut := min(len(s), maxShown)
	if at := secret.FindStringIndex(s); at != nil {
		cut = min(cut, at[0])
	}
	for cut < len(s) && cut > 0 && !utf8.RuneStart(s[cut]) {
		cut--
	}
	shown := strconv.Quote(s[:cut])
	shown = shown[1 : len(shown)-1]
	if cut < len(text) {
		shown += "…"
	}
	return shown
}

// maxLoggedRefusals is how many refusals of a connection are logged in a minute.
const maxLoggedRefusals = 10

// withDetail sets the detail of the violation that is about to end the connection.
func (c *conn) withDetail(b *violation, text []byte) *violation {
	c.mu.Lock()
	defer c.mu.Unlock()
	if !c.closing {
		c.detail = visible(text)
	}
	return b
}

// logRefusal logs a refusal that does not end the connection.
func (c *conn) logRefusal(what string, b *violation, about string, more ...any) {
	c.mu.Lock()
	if c.refusals == nil {
		c.refusals = new(loglimit.Limiter)
	}
	ok, suppressed := c.refusals.Allow(c.s.clock, maxLoggedRefusals)
	c.mu.Unlock()
	if !ok {
		return
	}
	args := append([]any{"client", c.clientID, "cause", b.label, "about", visible(about)}, more...)
	if suppressed > 0 {
		args = append(args, "untold", suppressed)
	}
	c.s.log.Info(what, args...)
}
