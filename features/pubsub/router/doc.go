// Package router passes MQTT messages from publishers to the subscribers of one node.
package router
