// Package nexmark runs the queries of the NEXMark benchmark on a node, and on Flink SQL beside it.
//
// NEXMark (Tucker, Tufte, Papadimos and Maier, 2002) models an auction site. The queries from 9 on
// are those that the Apache Beam and Flink communities added. Both engines read the same Kafka
// topic, write exactly once, and must produce the same rows. The queries are append-only forms of
// the originals: each file in queries says where it departs. Flink's SQL is in bench/peers/flink.
package nexmark
