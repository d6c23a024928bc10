// Package pubsubapi has the routes of the admin API that show the MQTT broker and publish to it: the
// broker's status, the clients of all nodes, and the topics with their last messages.
//
// The package keeps no state and starts no goroutine, so it costs nothing while nobody looks. Each
// request reads the retained messages and the router's cache of recent messages. A client follows the
// topics by asking again and again for the messages after a position. Positions are offsets in the
// broker's log, so they are valid on every node, and every request checks the user's rights anew.
//
// A user sees the same messages as over MQTT. The commands are in cmd/gemello/topiccmd, and the screen is
// console/web/screens/mqtt.js.
package pubsubapi
