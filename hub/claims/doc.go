// Package claims takes the names of topics for features.
//
// Such a name is an ordinary one, which a hub leaves to its users until a feature needs it. The feature
// then takes the name in two steps:
//
//  1. A transaction of the settings checks that nothing uses the name, and stores the claim. From then
//     on pipelines, routes, the admin API and the embedded log refuse to create or write the topic.
//  2. The feature creates the topic. Any later call repeats this step, so a crash in between does no harm.
//
// [Topics.Claim] also hides a topic from users. The topic of alarm events has separate methods, because
// users name and read it. Both the alarms and the sinks need those methods.
package claims
