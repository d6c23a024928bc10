package email

import (
	"errors"
	"net/textproto"
	"slices"
	"strings"
)

// isPermanent reports whether an error is a reply that repeating the same request will not change
// (RFC 5321, 4.2.1).
func isPermanent(err error) bool {
	reply, ok := errors.AsType[*textproto.Error](err)
	return ok && reply.Code/100 == 5
}

// isThrottled reports whether an error is a temporary reply that quick attempts only prolong. Gmail
// answers too many sign-ins with 454, and Amazon SES an exhausted quota. 4.7 is the class of policies.
func isThrottled(err error) bool {
	reply, ok := errors.AsType[*textproto.Error](err)
	return ok && (reply.Code == 454 || strings.HasPrefix(reply.Msg, "4.7."))
}

// remedyFor returns what to do about a reply whose cause is not the command that it answers, or "".
// Postfix refuses a host name or a sender only at the recipients, and Microsoft 365 and Amazon SES refuse
// a sender only after the content.
func remedyFor(err error) string {
	reply, ok := errors.AsType[*textproto.Error](err)
	if !ok || !isPermanent(err) {
		return ""
	}
	has := func(parts ...string) bool {
		return slices.ContainsFunc(parts, func(part string) bool { return strings.Contains(strings.ToLower(reply.Msg), part) })
	}
	switch {
	case has("helo command rejected"):
		return "make the first of the node's hostnames a full domain name, or sign in with a user"
	case has("5.2.252", "5.7.60", "sender address rejected"):
		return "set --sender to an address that the server lets this user send from"
	case has("address is not verified"):
		return "verify the address with the provider, or change --sender or --email"
	case has("5.7.139"):
		return "check the password, and that the provider allows this mailbox to sign in to SMTP with a password"
	}
	return ""
}
