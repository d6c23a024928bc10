// Package campaignsim is `gemello verify --campaign`, the fault test of update campaigns.
//
// [Run] starts a hub as real processes, and a campaign whose devices all install their offer. Each round
// lets some more devices finish, and then kills a node. At the end, each device must have had one offer
// and one outcome, and no stage may have begun early.
//
// The verdict does not trust the campaign's own records for offers and stages. It reads the twin change
// events, which tell when each offer and each answer entered the log.
//
// The package never uses an existing hub.
package campaignsim
