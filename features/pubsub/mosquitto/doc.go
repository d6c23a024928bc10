// Package mosquitto reads Mosquitto's access control list (ACL), and restates it as rules of shared logins.
//
// [FindACL] looks for the ACL in Mosquitto's configuration, [Parse] reads it, and [ACL.Rules] returns the
// rules of one login. Those rules allow what Mosquitto allows. Where no rule can do that, the error names
// the line.
package mosquitto
