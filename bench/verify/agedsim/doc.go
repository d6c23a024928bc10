// Package agedsim is the fault test of a hub that is older than its retention, which
// `gemello verify --aged` runs.
//
// [Run] starts a log and a hub of one or more nodes as real processes. The hub's retention is 20 seconds,
// and most of its queries look back for a minute. Two partitions get messages all the time. The third is
// quiet for twice the retention between bursts, and the fourth is quiet for almost the whole run.
//
// The rounds begin when the first messages have expired. Each round may edit a pipeline, and then kills,
// wipes, adds or removes a node. After the rounds, when records of the journal and the twin history have
// expired too, all nodes lose their local state.
//
// All the while, the test compares the hub's rows with a model that shares no code with the stream
// processor. Every row must come once, with its exact totals, and without the header "gemello-incomplete". The
// model reads only the device log. Event times derive from the log's timestamps, so a slow machine makes
// no message late.
//
// Each message also has two readings of a meter, which are late by up to five days and in any order, and each
// round imports further readings. Chains of pipelines with repair add them up. When the devices have stopped,
// SQL, a dashboard and a keyed PostgreSQL table must have the rows of punctual delivery, and a second repair
// must write nothing.
//
// Until the first round, most devices have a driver that reads wrong values and times. After a reread, the history
// and those tables must be the same as if the driver had always been right.
//
// To test another feature, add an entry to the table in features.go, and its model to models.go.
//
// The package never uses an existing hub.
package agedsim
