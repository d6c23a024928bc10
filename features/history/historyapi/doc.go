// Package historyapi has the admin routes that read the past: the messages of one device, and SQL
// queries over the devices' messages or over topics.
//
// Both routes check the user's rights, take their share of the node from package budget, and send
// their result as an [export.Download], so that a client never takes a part of a result for the whole.
package historyapi
