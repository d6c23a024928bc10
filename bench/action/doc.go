// Package action is the workload of `gemello bench action`. It measures the time from a device's
// MQTT message, through a query and a twin action, to the device's desired property notification.
//
// Messages are sent on a fixed schedule, whether or not earlier ones were answered, and each latency
// counts from the scheduled time. A stall therefore shows in every message that it delays.
package action
