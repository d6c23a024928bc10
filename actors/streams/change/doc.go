// Package change creates, edits, resumes and deletes pipelines.
//
// # Steps of an apply
//
//  1. Check the definitions, and create their result topics (apply.go).
//  2. Gather the [Facts] about each stored pipeline from the log and the checkpoints (facts.go).
//  3. Let [Judge] decide what becomes of the pipeline's state (judge*.go).
//  4. Store the definitions, with their courses and stamps, in one transaction (store.go).
//  5. Wait for the cores, and say where each pipeline starts (await.go, starts.go).
//
// If the verdict is a switch, package handover does the rest.
//
// # Invariants
//
//   - Judge is a pure function. It reads no clock, no log and no settings.
//   - The change of a stored pipeline is judged twice: before anything is created for its actors, so that a
//     refusal leaves no state behind, and again in the transaction, because another node may have changed
//     the pipeline.
//   - The transaction never waits for the log. It uses what step 2 has found there.
package change
