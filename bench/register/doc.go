// Package register is the device's side of the provisioning service (azure-iot-wire 10), for
// simulated devices with a symmetric key. `gemello simulate` and `gemello verify` use it.
//
// [Client.Register] asks for a hub over MQTT, AMQP or HTTPS, and polls until the registration has a
// result. It waits as long as each response asks, also after status 429. It only ever connects to
// the addresses that its caller gives, and never to the assigned hub.
package register
