// Package historyapi has the admin routes that read the past: the messages of one device, a chart of
// those messages, and SQL queries over the devices' messages or over topics.
//
// All routes check the user's rights, and take their share of the node from package budget. Messages
// and query results are sent as an [export.Download], so that a client never takes a part of a result
// for the whole.
package historyapi
