// Package redact removes secrets from text that another party wrote, before that text reaches a
// log, an error or a dead letter. Code that sends a secret to a server passes the server's error
// through [Text] or [Error].
//
// A server that rejects a secret often repeats it, but rarely as it was sent: the server escapes
// the secret for JSON, HTML or a URL, or cuts it off. Replacing the exact secret would miss these
// spellings. So the package works in three steps:
//
//  1. It collects every run of eight bytes of the secret, of its upper-case and lower-case forms,
//     and of its base64 and hexadecimal encodings.
//  2. It looks for those runs in the text, and again after undoing each layer of escapes. Every
//     decoded byte remembers which part of the original text it came from.
//  3. It replaces each matching part of the original text with [Mask].
//
// A secret of four to seven bytes is removed only as a whole. A shorter secret stays, because
// masking it would garble the text and thereby give the secret away.
package redact
