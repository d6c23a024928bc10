package provider

import (
	"errors"
	"fmt"
	"strconv"
)

// claims is what a token or the UserInfo endpoint says about a person.
type claims map[string]any

// values returns the values of a claim, and whether the claim exists. A claim is one value or a list.
func (c claims) values(name string) (values []string, found bool) {
	claim, found := lookUp(c, name)
	list, isList := claim.([]any)
	if !isList {
		list = []any{claim}
	}
	for _, item := range list {
		switch v := item.(type) {
		case string:
			values = append(values, v)
		case bool:
			values = append(values, strconv.FormatBool(v))
		}
	}
	return values, found
}

// lookUp finds a claim whose name may lead into nested objects. A dot can also be part of a member's name,
// as in https://example.com/roles, so the longest name that exists wins.
func lookUp(object map[string]any, name string) (any, bool) {
	if value, ok := object[name]; ok {
		return value, true
	}
	for i := len(name) - 1; i > 0; i-- {
		if inner, ok := object[name[:i]].(map[string]any); ok && name[i] == '.' {
			return lookUp(inner, name[i+1:])
		}
	}
	return nil, false
}

// check returns an error if the provider says that a claim cannot decide a person's role.
func (c claims) check(name string) error {
	_, found := lookUp(c, name)
	elsewhere, _ := c["_claim_names"].(map[string]any)
	switch verified := c["email_verified"]; {
	case name == "email" && (verified == false || verified == "false"): // Amazon Cognito sends text
		return errors.New("the identity provider has not verified the person's email address, so it cannot decide the role; verify the address at the provider, or use another claim in oidc.claim")
	case !found && elsewhere[name] != nil:
		return fmt.Errorf("the identity provider has left the claim %q out of the ID token, as Entra ID does for a person in more than 200 groups; use app roles, or send only the groups that are assigned to the application", name)
	}
	return nil
}

func (c claims) labels() (labels []string) {
	for _, name := range []string{"preferred_username", "email", "name"} {
		if label, _ := c[name].(string); label != "" {
			labels = append(labels, label)
		}
	}
	return labels
}
