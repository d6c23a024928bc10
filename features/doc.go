// Package features lists the parts of the product that plug into a node. Each feature has one folder,
// in which doc.go gives an overview and feature.go connects the feature to the node.
//
// [hub.Feature] is the contract, and [All] returns the list. No feature imports another feature.
// docs/internals/extending.md explains how to add a feature.
//
// The tests that need a node with all features are in test/node.
package features
