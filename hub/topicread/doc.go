// Package topicread reads the topics of a hub's log for the admin API.
//
// A [Reader] lists topics, counts the traffic of devices, and reads or follows the records that match
// a condition. An [Exporter] writes those records as a file. [DeclaredColumns] returns the columns that
// are known without reading a record.
//
// The package reads only committed records, never writes to the log, and refuses the topics that hold
// the hub's internal state. The API checks which of the other topics a user may read. Package topicadmin
// creates and changes topics.
package topicread
