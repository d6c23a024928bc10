// Package dashboardtest has a past and settings in memory, for the tests of dashboards. Queries run on the
// real query engine.
package dashboardtest
