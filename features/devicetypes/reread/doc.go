// Package reread applies the present device types to stored messages. Each type has one setting with:
//
//   - its stale messages, which were read in another way. A short survey finds them when the type changes or
//     gets a device, and queries warn of them.
//   - its last job. The node that records the history runs one job at a time, from the newest messages to the
//     oldest. A job stores its position after each piece, and a repeated piece does no harm.
//   - its covers, which say what jobs have read. The log's records never change, so each scan corrects them again.
//   - a checkpoint of its surveyed members, so that a restart needs no survey.
package reread
