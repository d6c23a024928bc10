package mosquitto

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/gemello/gemello/features/pubsub/rules"
	"github.com/gemello/gemello/internal/mqtttopic"
)

// Mosquitto decides on each message by the first of these steps that has a matching line:
//
//  1. The user's "topic deny" lines refuse.
//  2. The user's other "topic" lines allow.
//  3. The "pattern deny" lines refuse.
//  4. The other "pattern" lines allow.
//
// The order of the lines does not matter, and a pattern applies to all users wherever it stands. So step 2
// is a rule with the exceptions of step 1, and step 4 is a rule with the exceptions of steps 1 and 3.
// Like the hub, Mosquitto grants every subscription, and checks each message that it would deliver.

// Anonymous is the user of the lines before the first "user" line. They are for clients without a user name.
const Anonymous = ""

// File is the text of an ACL, with the settings of Mosquitto that change its meaning.
type File struct {
	Text string `json:"text"`
	// RefusesAnonymous says that allow_anonymous is off, so the lines of [Anonymous] have no effect.
	RefusesAnonymous bool `json:"refusesAnonymous,omitempty"`
	// UserIsClientID says that use_username_as_clientid is on, so %c means %u.
	UserIsClientID bool `json:"userIsClientId,omitempty"`
}

// ACL is a parsed [File].
type ACL struct {
	// Warnings name the lines that have no effect.
	Warnings []string

	file     File
	topics   map[string][]line // by user
	patterns []line
}

// line is a "topic" or a "pattern" line.
type line struct {
	number int
	access string // read, write, readwrite or deny
	filter string
}

func lineError(number int, err error) error {
	return fmt.Errorf("cannot import line %d of the ACL: %w", number, err)
}

// Parse reads an ACL. The error does not show a line of an unknown kind, which may contain a password.
func Parse(file File) (*ACL, error) {
	acl := &ACL{file: file, topics: map[string][]line{}}
	user := Anonymous

	for i, text := range strings.Split(strings.TrimPrefix(file.Text, "\ufeff"), "\n") {
		var err error
		switch keyword, rest := cutWord(text); {
		case keyword == "" || keyword[0] == '#':
		case keyword != "user" && keyword != "topic" && keyword != "pattern":
			err = errors.New("each line must begin with user, topic, pattern or #")
		case rest == "":
			err = fmt.Errorf("nothing follows the word %s; complete or remove the line", keyword)
		case keyword == "user":
			user = rest
		default:
			err = acl.add(i+1, keyword == "pattern", user, rest)
		}
		if err != nil {
			return nil, lineError(i+1, err)
		}
	}
	return acl, nil
}

// cutWord returns the first word of a line, and the rest without the blanks around it.
func cutWord(text string) (word, rest string) {
	const blank = " \t\r"
	text = strings.Trim(text, blank)
	if i := strings.IndexAny(text, blank); i >= 0 {
		return text[:i], strings.TrimLeft(text[i:], blank)
	}
	return text, ""
}

// add reads what follows the word "topic" or "pattern".
func (acl *ACL) add(number int, isPattern bool, user, text string) error {
	access, filter := cutWord(text)
	if filter == "" {
		access, filter = "readwrite", access
	}
	if !slices.Contains([]string{"read", "write", "readwrite", "deny"}, access) {
		return fmt.Errorf("%.40q is no kind of access; write read, write, readwrite or deny before a topic with spaces", access)
	}
	if err := mqtttopic.CheckForeignFilter(filter); err != nil {
		return fmt.Errorf("%w; correct the topic, and put any comment on a line of its own", err)
	}

	l := line{number, access, filter}
	switch first, _, _ := strings.Cut(filter, "/"); {
	case first == "$SYS":
		acl.warn(number, "the hub has no $SYS topics")
	case first == "$share":
		acl.warn(number, "the rights of a shared subscription are those of its topics")
	case isPattern:
		acl.patterns = append(acl.patterns, l)
	case user == Anonymous && acl.file.RefusesAnonymous:
		acl.warn(number, "it is for anonymous clients, and allow_anonymous is off")
	default:
		acl.topics[user] = append(acl.topics[user], l)
	}
	return nil
}

func (acl *ACL) warn(number int, reason string) {
	const maxWarnings = 20
	if len(acl.Warnings) < maxWarnings {
		acl.Warnings = append(acl.Warnings, fmt.Sprintf("line %d of the ACL has no effect: %s", number, reason))
	}
}

// CheckUsers warns of the lines of users who are not imported, and whom Mosquitto does not admit either.
// It returns an error if there are lines for anonymous clients, and isImported(Anonymous) is false.
func (acl *ACL) CheckUsers(isImported func(user string) bool) error {
	byLine := func(a, b string) int { return cmp.Compare(acl.topics[a][0].number, acl.topics[b][0].number) }

	for _, user := range slices.SortedFunc(maps.Keys(acl.topics), byLine) {
		switch number := acl.topics[user][0].number; {
		case isImported(user):
		case user == Anonymous:
			return lineError(number, errors.New("it is for anonymous clients, but no login without a password admits them; "+
				"create one first with 'gemello mqtt logins set NAME --anonymous NETWORK', or remove the line"))
		default:
			acl.warn(number, fmt.Sprintf("the password file has no user %.128q", user))
		}
	}
	return nil
}

// Rules returns the normalized rules that give a login the topics of a user, who may be [Anonymous].
func (acl *ACL) Rules(login, user string) ([]rules.Rule, error) {
	own := rules.Rule{Subject: rules.Subject{Login: login}}
	for _, l := range acl.topics[user] {
		if err := addFilter(&own, l, l.filter); err != nil {
			return nil, err
		}
	}

	patterns := rules.Rule{Subject: own.Subject, Except: slices.Clone(own.Except)}
	for _, l := range acl.patterns {
		if filter, applies := acl.substitute(l.filter, user); applies {
			if err := addFilter(&patterns, l, filter); err != nil {
				return nil, err
			}
		}
	}

	// One rule is enough for most users. It must not depend on the client ID, which can turn a rule off.
	if patterns.IsPlain() {
		own.Publish, own.Subscribe = append(own.Publish, patterns.Publish...), append(own.Subscribe, patterns.Subscribe...)
		return divide(own)
	}
	return divide(own, patterns)
}

// substitute returns the filter of a pattern for a user, or false if Mosquitto skips the pattern.
func (acl *ACL) substitute(pattern, user string) (filter string, applies bool) {
	clientID := rules.ClientID
	if acl.file.UserIsClientID {
		clientID = user
	}

	needsUser := strings.Contains(pattern, "%u") || acl.file.UserIsClientID
	lacksUser := user == Anonymous && needsUser
	isRefused := user == Anonymous && acl.file.RefusesAnonymous
	wouldBeWildcard := strings.ContainsAny(user, "+#")
	if lacksUser || isRefused || wouldBeWildcard {
		return "", false
	}
	return strings.NewReplacer("%u", user, "%c", clientID).Replace(pattern), true
}

// addFilter adds the filter of a line to a rule.
func addFilter(r *rules.Rule, l line, filter string) error {
	// Only %c may bring braces. Any others could pass for a placeholder.
	lineHasBraces := strings.ContainsAny(l.filter, "{}")
	userHasBraces := strings.Count(filter, "{") > strings.Count(l.filter, "%c")

	err := r.CheckFilter(filter)
	switch {
	case lineHasBraces, userHasBraces:
		err = errors.New("a rule cannot name a level with braces; write + for that level")
	case l.access == "deny" && len(r.Except) == rules.MaxExceptions:
		err = fmt.Errorf("at most %d deny lines can apply to one user; cover several with a wildcard", rules.MaxExceptions)
	}
	if err != nil {
		return lineError(l.number, fmt.Errorf("the login %s cannot have the topic %.80q: %w", r.Login, filter, err))
	}

	if l.access == "deny" {
		r.Except = append(r.Except, filter)
	}
	if strings.HasPrefix(l.access, "read") {
		r.Subscribe = append(r.Subscribe, filter)
	}
	if strings.HasSuffix(l.access, "write") {
		r.Publish = append(r.Publish, filter)
	}
	return nil
}

// divide returns distinct rules within the limit on filters, which together allow what the given ones allow.
func divide(large ...rules.Rule) (all []rules.Rule, _ error) {
	take := func(filters *[]string) (first []string) {
		n := min(len(*filters), rules.MaxFilters)
		first, *filters = (*filters)[:n], (*filters)[n:]
		return first
	}

	for _, rest := range large {
		for len(rest.Publish)+len(rest.Subscribe) > 0 {
			r := rules.Rule{Subject: rest.Subject, Publish: take(&rest.Publish), Subscribe: take(&rest.Subscribe), Except: rest.Except}
			if err := r.Normalize(); err != nil {
				return nil, err
			}
			if !slices.ContainsFunc(all, func(other rules.Rule) bool { return other.Equal(&r) }) {
				all = append(all, r)
			}
		}
	}
	return all, nil
}
