package provider

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strconv"
)

// claims is what a token or the UserInfo endpoint says about a person.
type claims map[string]any

// UnmarshalJSON keeps the digits of numbers, because two long IDs can round to the same float.
func (c *claims) UnmarshalJSON(text []byte) error {
	d := json.NewDecoder(bytes.NewReader(text))
	d.UseNumber()
	return d.Decode((*map[string]any)(c))
}

// values returns the values of a claim, and whether the claim exists. A claim is one value or a list.
//
// An object stands for the names of those members that are objects, which is how Zitadel sends roles, or
// that are true. In a list, true is more likely a property of a group than a role, and does not count.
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
		case json.Number:
			values = append(values, v.String())
		case map[string]any:
			for _, key := range slices.Sorted(maps.Keys(v)) {
				if _, isObject := v[key].(map[string]any); isObject || !isList && v[key] == true {
					values = append(values, key)
				}
			}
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

// checkEmail returns an error unless the provider has verified the email address in c. If c does not say,
// the other claims decide, unless they are about another address. If neither says, trust decides.
func (c claims) checkEmail(other claims, trust bool) error {
	verified := c["email_verified"]
	if email, _ := c["email"].(string); verified == nil && (other["email"] == nil || other["email"] == email) {
		verified = other["email_verified"]
	}
	switch {
	case verified == true, verified == "true", verified == nil && trust: // Amazon Cognito sends text
		return nil
	case verified == nil:
		return errors.New("the identity provider does not say whether it has verified the person's email address; have it send the claim email_verified, or set oidc.trust_email if people cannot choose their own address")
	}
	return errors.New("the identity provider has not verified the person's email address, so it cannot decide the role; verify the address at the provider, or use another claim in oidc.claim")
}

// checkOverage returns an error if the provider says that it has left a claim out.
func (c claims) checkOverage(name string) error {
	_, found := lookUp(c, name)
	if elsewhere, _ := c["_claim_names"].(map[string]any); !found && elsewhere[name] != nil {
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
