// Package topiccmd has the commands that fill, read and deliver topics: route, topic, tail, sink and
// mqtt.
package topiccmd
