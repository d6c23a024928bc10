// Package features lists the parts of the product that plug into a node. Each feature has one folder,
// in which doc.go gives an overview and feature.go connects the feature to the node:
//
//   - [certificates] issues, renews and revokes the certificates of devices.
//   - [provisioning] registers new devices and assigns them to hubs.
//   - [updates] stores firmware images and rolls them out in campaigns.
//   - [gateways] is the hub's end of edge gateways.
//   - [pubsub] is the MQTT broker.
//   - [delivery] sends topics to databases, files, webhooks and devices.
//   - [history] keeps past messages in files, and queries them.
//   - [dashboards] stores dashboards and runs their panels.
//   - [sso] signs people in through an identity provider.
//   - [alarms] raises and clears alarms by rules.
//
// [hub.Feature] is the contract, and [All] returns the list. No feature imports another feature.
// CONTRIBUTING.md explains how to add a feature.
//
// The tests of this package check what needs a node with all features: the rights and the OpenAPI
// description of the routes, the metrics, and the shared memory pools.
package features
