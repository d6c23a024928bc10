// Package store keeps the sensor rules and their assignments in the hub's settings, creates the
// sensors, and decides whose telemetry a gateway's message is.
//
// Only an [Assignment] lets a gateway speak for a device. Tags and names grant nothing, because users
// other than admins can choose both.
package store
