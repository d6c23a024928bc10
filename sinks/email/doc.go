// Package email sends alarms as e-mails through an SMTP server. docs/reference/sink-email.md
// describes the messages, and package notice decides when they are sent.
//
// Guarantees:
//
//   - A message is sent only over verified TLS, unless the server is on this machine or the
//     definition asks for plain text. A password is never sent without TLS, and no error shows it.
//   - Loopback and private addresses are rejected unless Options.Private allows them, as for webhooks.
//   - No failure loses an alarm. The only exception is a recipient that the server refuses while it
//     accepts others, and the sink then has a warning.
//
// The package uses go-mail's SMTP commands and not its Client, which gives up a whole message if
// the server refuses one recipient.
package email
