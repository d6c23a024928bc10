package webhook

import (
	"regexp"

	"github.com/gemello/gemello/sinks/notice"
)

const (
	// maxChatText is the size of {{$text}} in bytes. Discord allows 2,000 characters, which leaves some for
	// the template's own text.
	maxChatText = 1800
	maxDetails  = 1400
)

// chatText returns the value of {{$text}}. The details give way to the subject and the link.
func chatText(n *notice.Notice) (text string) {
	for limit := maxDetails; limit > 0; limit -= 200 {
		if text = defuse(n.Subject() + "\n\n" + n.Text(limit)); len(text) <= maxChatText {
			break
		}
	}
	return text
}

// markup matches the start of a mention or a disguised link in a chat service, such as
// <!channel>, <https://a|b>, @everyone and [a](https://b).
var markup = regexp.MustCompile(`<[^\s\x{200b}]|\B@\w|\]\(`)

// defuse breaks up markup with a space of no width. Unlike an escape, that works for every service.
func defuse(text string) string {
	for markup.MatchString(text) { // matches can overlap, as in <<!here>
		text = markup.ReplaceAllStringFunc(text, func(m string) string { return m[:1] + "\u200b" + m[1:] })
	}
	return text
}
