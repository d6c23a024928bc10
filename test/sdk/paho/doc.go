// Command paho is the paho.golang client of plug.test.js. It connects with MQTT 5 over TLS,
// subscribes to the filters in its arguments, and prints each message as "RETAINED TOPIC PAYLOAD",
// where RETAINED is 0 or 1. It publishes each line "TOPIC PAYLOAD" of its input with QoS 1, and
// disconnects at the end of the input.
package main
