// Package passhash makes and checks the hashes of passwords that people have chosen.
//
// New hashes are Argon2id. The package also reads the three kinds of hash in Mosquitto's password file.
package passhash
