// Package signin authenticates a Kafka client with SASL: PLAIN, SCRAM, OAUTHBEARER or Amazon MSK's IAM.
//
// [SASL] holds the credentials, and [NewMechanism] prepares them for the client. An [Error] means that
// the credentials are unusable, so there is no point in asking another broker.
//
// Printing a SASL value never shows a secret, and [Redact] removes secrets from a broker's rejection.
package signin
