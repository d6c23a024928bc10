// Package figures keeps two days of history of a node's main metrics in memory, so that users
// without Prometheus can see when a value changed.
//
// A Registry is the node's metrics registry, extended so that selected metrics can be read
// without gathering all of them. A Recorder samples those metrics every 5 seconds. It keeps two
// hours at 5-second resolution and two days at 1-minute resolution. Counters are stored as
// rates.
//
// Memory use is bounded for any number of pipelines, because only the busiest pipelines have
// their own series.
package figures
