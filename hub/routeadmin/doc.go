// Package routeadmin manages the routes, enrichments and webhooks of a hub, for the admin API and for
// the configuration file.
//
// [Routing] changes, shows and tests them. It seals the URL and the authorization of a webhook before it
// stores them, and never returns either secret. [WebhookSender] opens the secrets to post messages.
//
// The devices cores route the messages, and package actors/routing runs the queues of webhooks.
package routeadmin
