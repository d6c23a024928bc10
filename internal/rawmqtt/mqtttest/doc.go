// Package mqtttest is the MQTT client of tests that control every packet. A [Client] runs on any
// connection, and fails the test if the server does not answer as expected.
package mqtttest
