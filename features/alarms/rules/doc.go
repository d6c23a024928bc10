// Package rules stores the hub's alarm rules in its settings (docs/internals/formats/alarm-rules.md).
//
// A [Registry] checks, applies and deletes rules, and lists them for the alarm engine.
//
// Guarantees:
//
//   - Each change is one transaction of the settings, and has a record in the audit trail.
//   - Applying a rule that equals the stored rule changes nothing, so a configuration file can be
//     applied at every start.
//   - The Applied time of a rule increases with each edit, even if the clocks of the nodes differ.
package rules
