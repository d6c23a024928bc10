// Package barevalue turns an MQTT payload such as 21.5 or ON into a JSON object, so that latest values,
// alarms and queries can read it. MQTT bridges and the setting mqtt.wrap_values share this package.
package barevalue
