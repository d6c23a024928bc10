package peer

import (
	"errors"

	"github.com/gemello/gemello/ingest/amqp/codec"
)

// CBS is the address of the node that takes tokens.
const CBS = "$cbs"

// NewCBS returns the node to which a peer sends tokens: any number of them, each for an audience.
// put judges one; done gets its verdict, once.
func NewCBS(put func(audience, kind, token string, done func(error))) *Requests {
	return &Requests{Answer: func(m *codec.Message, reply func(*codec.Message)) {
		say := func(status int32, words string) {
			reply(&codec.Message{ApplicationProperties: codec.Map{{Key: "status-code", Value: status}, {Key: "status-description", Value: words}}, HasValue: true})
		}
		property := func(name string) string {
			text, _ := codec.Text(m.ApplicationProperties.Get(name))
			return text
		}
		token, ok := m.Value.(string)
		if operation := property("operation"); operation != "put-token" || !ok {
			say(400, "a $cbs request must have the operation put-token and the token as its message body")
			return
		}
		put(property("name"), property("type"), token, func(err error) {
			switch {
			case err == nil:
				say(200, "OK")
			case transient(err):
				say(503, err.Error())
			default:
				say(401, err.Error())
			}
		})
	}}
}

// transient reports whether a sign-in has failed for another reason than its credential.
func transient(err error) bool {
	var e *codec.Error
	return errors.As(err, &e) && e.Condition != Unauthorized
}
