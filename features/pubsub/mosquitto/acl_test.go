package mosquitto

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/gemello/gemello/features/pubsub/rules"
)

// accessOf returns the rights that an ACL gives to a client of a user.
func accessOf(file File, user, clientID string) (*rules.Access, error) {
	acl, err := Parse(file)
	if err != nil {
		return nil, err
	}
	restated, err := acl.Rules("login", user)

	var all []*rules.Stored
	for _, r := range restated {
		value, _ := (&rules.Stored{Rule: r}).Encode()
		stored := rules.Decode(r.ID(), value)
		if stored.Err != nil {
			panic(stored.Err)
		}
		all = append(all, stored)
	}
	return rules.NewPolicy(all, nil, nil).Access(&rules.Client{Login: "login", LoginTopics: rules.ByACL, ClientID: clientID}), err
}

func TestTheRulesAllowWhatMosquittoAllows(t *testing.T) {
	var many strings.Builder
	for i := range 40 {
		fmt.Fprintf(&many, "topic t/%d\n", i)
	}

	for name, tc := range map[string]struct {
		file           File
		user, clientID string
		want           map[string]string // the rights by topic
	}{
		"kinds of access": {
			file: File{Text: "\ufeff# x\r\nuser ann \r\n\ttopic\tread  a/#\r\ntopic write b c/+\ntopic d\ntopic read\nuser bob\ntopic #"}, user: "ann",
			want: map[string]string{"a": "r", "a/x": "r", "b c/x": "w", "d": "rw", "read": "rw", "e": ""},
		},
		"deny wins in any order, also over a pattern": {
			file: File{Text: "pattern door/%u\nuser ann\ntopic #\nuser bob\nuser ann\ntopic deny door/#"}, user: "ann",
			want: map[string]string{"hall": "rw", "door": "", "door/ann": ""},
		},
		"a user's line wins over a denying pattern": {
			file: File{Text: "pattern deny +/key\npattern read #\nuser ann\ntopic write a/key"}, user: "ann",
			want: map[string]string{"a/key": "w", "b/key": "", "b": "r"},
		},
		"only patterns have placeholders": {
			file: File{Text: "pattern write t/%u-%c/#\nuser ann\ntopic read %u"}, user: "ann", clientID: "7",
			want: map[string]string{"t/ann-7/x": "w", "t/ann-8/x": "", "%u": "r", "ann": ""},
		},
		"a client ID is no wildcard": {
			file: File{Text: "pattern t/%c\nuser ann\ntopic a"}, user: "ann", clientID: "+",
			want: map[string]string{"t/x": "", "a": "rw"},
		},
		"a user name is no wildcard": {file: File{Text: "pattern t/%u"}, user: "#", want: map[string]string{"t/x": ""}},
		"the user name as the client ID": {
			file: File{Text: "pattern t/%c", UserIsClientID: true}, user: "ann", clientID: "bob",
			want: map[string]string{"t/ann": "rw", "t/bob": ""},
		},
		"anonymous lines are for nobody else": {file: File{Text: "topic #"}, user: "ann", want: map[string]string{"a": ""}},
		"anonymous clients": {
			file: File{Text: "topic read a\npattern b/%u\npattern c/%c\nuser ann\ntopic #"}, user: Anonymous, clientID: "7",
			want: map[string]string{"a": "r", "b/": "", "c/7": "rw", "d": ""},
		},
		"more lines than a rule has filters": {
			file: File{Text: "user ann\ntopic deny t/20\n" + many.String()}, user: "ann",
			want: map[string]string{"t/0": "rw", "t/20": "", "t/39": "rw", "t/40": ""},
		},
	} {
		a, err := accessOf(tc.file, tc.user, tc.clientID)
		if err != nil {
			t.Fatalf("%s: %v", name, err)
		}
		for topic, want := range tc.want {
			reads, writes := strings.Contains(want, "r"), strings.Contains(want, "w")
			if a.Allows(rules.Subscribe, topic) != reads || a.ReadsAny(topic) != reads || a.Allows(rules.Publish, topic) != writes {
				t.Errorf("%s: the rights to %s are not %q", name, topic, want)
			}
		}
	}
}

func TestALineThatNoRuleCanRestateIsNamed(t *testing.T) {
	for line, want := range map[string]string{
		"ann:hunter2":                            "must begin with",
		"user":                                   "nothing follows",
		"topic living room":                      "no kind of access",
		"topic read a/#/b":                       "last level",
		"topic read a # mine":                    "comment",
		"topic a/{clientId}":                     "braces",
		"pattern devices/%u/messages/events/#":   "Azure",
		"topic deny " + strings.Repeat("a", 300): "300 bytes",
	} {
		_, err := accessOf(File{Text: "user ann\n\n" + line}, "ann", "")

		text := fmt.Sprint(err)
		if !strings.Contains(text, "line 3") || !strings.Contains(text, want) || strings.Contains(text, "hunter2") {
			t.Errorf("%q: got %v, want %q", line, err, want)
		}
	}
}

func TestLinesWithoutEffectAreNamed(t *testing.T) {
	file := File{Text: "topic a\ntopic read $SYS/#\nuser gone\ntopic b"}
	nobody := func(string) bool { return false }
	acl, _ := Parse(file)
	if err := acl.CheckUsers(nobody); !strings.Contains(fmt.Sprint(err), "line 1") {
		t.Errorf("without a login for anonymous clients: %v", err)
	}

	file.RefusesAnonymous = true
	acl, _ = Parse(file)
	err := acl.CheckUsers(nobody)
	if err != nil || !slices.EqualFunc(acl.Warnings, []string{"line 1 ", "line 2 ", "line 4 "}, strings.HasPrefix) {
		t.Errorf("got %q, %v", acl.Warnings, err)
	}
}

func FuzzACL(f *testing.F) {
	f.Add("user a\ntopic read x/#\ntopic deny x/y\npattern write %u/%c", "a", "7")
	f.Add("topic #\npattern deny %c", "", "+")
	f.Fuzz(func(t *testing.T, text, user, clientID string) {
		a, err := accessOf(File{Text: text + "\nuser nobody else\ntopic deny key\ntopic #"}, user, clientID)
		if err != nil {
			if !strings.HasPrefix(err.Error(), "cannot import line ") {
				t.Fatalf("the error names no line: %v", err)
			}
			return
		}
		if a.Allows(rules.Publish, "key") && !strings.Contains(text, "topic") && !strings.Contains(text, "pattern") {
			t.Error("a topic is allowed without a line")
		}
	})
}
