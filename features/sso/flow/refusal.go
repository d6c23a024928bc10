package flow

import (
	"errors"
	"fmt"
	"html"
	"net/http"
	"net/netip"
	"slices"
	"strings"

	"github.com/gemello/gemello/api/access"
	"github.com/gemello/gemello/api/rest"
	"github.com/gemello/gemello/features/sso/provider"
	"github.com/gemello/gemello/ingest"
)

// maxShownValues limits how many values of a person's claim a refusal lists.
const maxShownValues = 10

// refusal is why a sign-in has failed.
type refusal struct {
	result string // the label of the metric
	status int
	error
}

// refusalOf classifies an error of the provider.
func refusalOf(err error) *refusal {
	switch {
	case errors.Is(err, provider.ErrUnavailable):
		return &refusal{"provider_unavailable", http.StatusServiceUnavailable, err}
	case errors.Is(err, provider.ErrToken):
		return &refusal{"token", http.StatusUnauthorized, err}
	}
	return &refusal{"provider_refused", http.StatusUnauthorized, err}
}

// noRole tells a person, and the admin whom the person asks, what the provider has sent.
func (f *Flow) noRole(name string, person provider.Person) error {
	has, values := "has no value", person.Values
	if len(values) > 0 {
		has = fmt.Sprintf("has the values %.80q", values[:min(len(values), maxShownValues)])
	} else if text := string(rest.Marshal(person.Claim)); !slices.Contains([]string{"null", "[]", "{}"}, text) {
		has = fmt.Sprintf("is %#.200q and not a list of roles", text)
	}
	if more := len(values) - maxShownValues; more > 0 {
		has += fmt.Sprintf(" and %d more", more)
	}
	return fmt.Errorf("%s has no role in this hub, because no entry of oidc.roles matches the claim %q, which %s; ask an admin for a role at the identity provider, or for an entry in oidc.roles",
		name, f.o.Config.Claim, has)
}

// refusalPage takes the console's URL and the reason, both escaped.
const refusalPage = `<!doctype html>
<html lang="en">
<head>
<meta charset="utf-8">
<meta name="viewport" content="width=device-width, initial-scale=1">
<title>Sign-in failed · gemello</title>
<link rel="icon" href="%[1]smark.svg">
<link rel="stylesheet" href="%[1]sconsole.css">
</head>
<body>
<main>
<div class="title"><h1>Sign-in failed</h1></div>
<section class="sheet"><div class="problem" role="alert">
<p>%[2]s.</p>
<p><a href="%[1]s">Go back to the console</a></p>
</div></section>
</main>
</body>
</html>
`

// refuse records a refusal, and answers with a page that gives the reason.
func (f *Flow) refuse(g *access.Gate, c *rest.Call, r *refusal) error {
	f.results.WithLabelValues(r.result).Inc()
	g.Metrics.Denied.WithLabelValues("sso").Inc()
	g.Failed(c, c.Audit.Actor, "sso_"+r.result)
	remote, _ := netip.ParseAddrPort(c.R.RemoteAddr) // an address that cannot be read is left out
	cause := "sso_" + r.result
	if r.result == "no_role" { // the list merges equal causes, and people often share an address
		cause += fmt.Sprintf(" %.200s", r.Error())
	}
	f.o.Refused(ingest.Refusal{Listener: "admin", Remote: remote, Cause: cause, Err: fmt.Errorf("single sign-on: %w", r.error)})

	reason := r.Error()
	if quoting, ok := errors.AsType[*provider.QuotingError](r.error); ok {
		reason = quoting.Public.Error() + ". An admin finds the details with gemello refusals"
	}
	switch r.result {
	case "provider_unavailable": // anyone can get here, and the error may describe the hub's network
		reason = "The identity provider is not available, so try again later. Local users and the admin token still work, and gemello refusals shows the cause"
	case "no_role":
		reason = "The person " + reason
	default:
		reason = strings.ToUpper(reason[:1]) + reason[1:]
	}
	h := c.W.Header()
	h.Set("Content-Type", "text/html; charset=utf-8")
	h.Set("Content-Security-Policy", "default-src 'none'; style-src 'self'; img-src 'self'; base-uri 'none'; form-action 'none'; frame-ancestors 'none'")
	c.Status = r.status
	c.W.WriteHeader(r.status)
	_, _ = fmt.Fprintf(c.W, refusalPage, rootOf(c.R), html.EscapeString(reason)) // the browser may have gone
	return nil
}
