package rights

import (
	"encoding/json"
	"fmt"
	"slices"
	"strings"

	"github.com/gemello/gemello/actors/settings"
	"github.com/gemello/gemello/device/resource"
	"github.com/gemello/gemello/features/pubsub/rules"
)

// decodeTemplates returns the templates of the sensor rules of shared logins, by the rules' names. Such a
// login needs no MQTT rule, so nothing else would reserve the first level of its topics.
func decodeTemplates(values map[string][]byte, _ map[string]string) map[string]string {
	templates := map[string]string{}
	for key, value := range values {
		var r struct{ Via, Template string }
		if json.Unmarshal(value, &r) == nil && strings.HasPrefix(r.Via, "login/") {
			templates[strings.TrimPrefix(key, settings.SensorRule)] = r.Template
		}
	}
	return templates
}

// noteLastRule says in a request's effect if revoking a rule gives a shared login all topics.
func (k *Keeper) noteLastRule(request *resource.Request, id string, values map[string][]byte) {
	r := rules.Decode(id, values[settings.MQTTRule+id])
	if login, _, ok := k.findLogin(r.Login); !ok || login.Generation != r.Generation {
		return // the rule limits no login
	}

	isSibling := func(other *rules.Stored) bool {
		return other.ID != id && other.Subject == r.Subject && other.Generation == r.Generation
	}

	e := request.Effect(resource.MQTTRule.Named(id))
	if !slices.ContainsFunc(decodeRules(values, nil), isSibling) {
		e.Warnings = append(e.Warnings, fmt.Sprintf("this is the last rule of the %s, which may use all topics without a rule; to keep it limited, add another rule, or delete the login", r.Subject))
	} else if request.DryRun { // which does not see the earlier steps of its command
		e.Costs = append(e.Costs, fmt.Sprintf("if its other rules are revoked too, the %s may use all topics", r.Subject))
	}
}
