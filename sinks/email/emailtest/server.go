package emailtest

import (
	"crypto/tls"
	"net"
	"net/textproto"
	"slices"
	"strings"
	"sync"
	"testing"
)

// Hang is a reply that makes the server wait until the client closes the connection.
const Hang = "hang"

// Message is a message that the server has accepted.
type Message struct {
	To   []string
	Text string // the headers and the body, with lines that end in \n
}

// Server is an SMTP server on the loopback address.
type Server struct {
	Address string
	tls     *tls.Config

	mu       sync.Mutex
	reply    func(command string) string
	commands []string
	messages []Message
}

// Start starts a server that stops when the test ends. It offers STARTTLS unless secure is nil.
func Start(t testing.TB, secure *tls.Config) *Server {
	t.Helper()
	l, err := new(net.ListenConfig).Listen(t.Context(), "tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	s := &Server{Address: l.Addr().String(), tls: secure}
	var conns []net.Conn
	var accepting, serving sync.WaitGroup
	accepting.Go(func() {
		for conn, err := l.Accept(); err == nil; conn, err = l.Accept() {
			conns = append(conns, conn)
			serving.Go(func() { s.serve(conn) })
		}
	})
	t.Cleanup(func() {
		l.Close()
		accepting.Wait()
		for _, conn := range conns {
			conn.Close()
		}
		serving.Wait()
	})
	return s
}

// Reply sets the function that replaces the server's replies. The function gets each command,
// "CONNECT" for a new connection, and ".\n" followed by each message. It returns "" for the usual reply.
func (s *Server) Reply(reply func(command string) string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.reply = reply
}

// Refuse makes the server give a reply to all commands with a prefix, and to no others.
func (s *Server) Refuse(prefix, reply string) {
	s.Reply(func(command string) string {
		if strings.HasPrefix(command, prefix) {
			return reply
		}
		return ""
	})
}

// Messages returns the accepted messages.
func (s *Server) Messages() []Message {
	s.mu.Lock()
	defer s.mu.Unlock()
	return slices.Clone(s.messages)
}

// Commands returns all that the function of Reply would have got.
func (s *Server) Commands() []string {
	s.mu.Lock()
	defer s.mu.Unlock()
	return slices.Clone(s.commands)
}

func (s *Server) replyTo(command, usual string) string {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.commands = append(s.commands, command)
	if s.reply != nil {
		if reply := s.reply(command); reply != "" {
			return reply
		}
	}
	return usual
}

func (s *Server) serve(conn net.Conn) {
	defer conn.Close()
	text := textproto.NewConn(conn)
	// send reports whether the reply is positive. A failed write shows in the next read.
	send := func(reply string) bool {
		if reply != Hang {
			_ = text.PrintfLine("%s", reply)
		}
		return reply[0] < '4'
	}
	send(s.replyTo("CONNECT", "220 ready"))
	var to []string
	for line, err := text.ReadLine(); err == nil; line, err = text.ReadLine() {
		switch verb, rest, _ := strings.Cut(line, " "); verb {
		case "EHLO":
			offer := map[bool]string{true: "250-STARTTLS\r\n"}[s.tls != nil]
			send(s.replyTo(line, "250-test\r\n"+offer+"250 AUTH PLAIN"))
		case "STARTTLS":
			if send(s.replyTo(line, "220 go on")) {
				text = textproto.NewConn(tls.Server(conn, s.tls))
			}
		case "AUTH":
			send(s.replyTo(line, "235 welcome"))
		case "RCPT":
			if send(s.replyTo(line, "250 OK")) {
				to = append(to, strings.Trim(strings.TrimPrefix(rest, "TO:"), "<>"))
			}
		case "DATA":
			if !send(s.replyTo(line, "354 go on")) {
				continue
			}
			message, err := text.ReadDotBytes()
			if err != nil {
				return
			}
			reply := s.replyTo(".\n"+string(message), "250 queued")
			if reply[0] == '2' {
				s.mu.Lock()
				s.messages = append(s.messages, Message{to, string(message)})
				s.mu.Unlock()
			}
			send(reply)
		case "QUIT":
			send("221 bye")
			return
		default:
			send(s.replyTo(line, "250 OK"))
		}
	}
}
