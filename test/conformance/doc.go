// Package conformance tests the behavior that clients can expect from any Kafka broker.
//
// The tests run against the broker at GEMELLO_KAFKA (host:port, without TLS or authentication).
// If that variable is not set, they start the embedded log in the test process. Apache Kafka
// 4.3.1 passes all tests, and any test that it fails is wrong.
//
// Each test states the rule that it checks and the source of that rule, which is a KIP or a
// protocol field. The names of topics, groups and transactional IDs are unique per run, so the
// tests can run against a broker that is in use.
//
// To keep the tests from waiting for minutes on Apache Kafka, use one replica for the internal
// topics, and these broker settings:
//
//	log.retention.check.interval.ms=1000
//	log.initial.task.delay.ms=1000
//	log.cleaner.backoff.ms=1000
//	transaction.abort.timed.out.transaction.cleanup.interval.ms=1000
//	group.initial.rebalance.delay.ms=0
package conformance
