// Package catalog knows what the pipelines of a hub are: their stored definitions, their compiled plans,
// and the topics, reference data and twins that they need. It also creates the topics for their results.
//
// A [Catalog] reads only the settings and the log, and knows nothing of running cores. So its answers are
// complete on every node, also before a pipeline has started.
package catalog
