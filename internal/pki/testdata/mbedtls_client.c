// Makes a TLS 1.2 handshake with Mbed TLS, and verifies the server's certificate.
//
//   mbedtls_client PORT SERVER_NAME CA_FILE CIPHER_SUITE
#include <stdio.h>
#include <stdlib.h>

#include <mbedtls/ctr_drbg.h>
#include <mbedtls/entropy.h>
#include <mbedtls/net_sockets.h>
#include <mbedtls/ssl.h>

static void check(const char *step, int result) {
	if (result != 0) {
		printf("%s: %s0x%04x", step, result < 0 ? "-" : "", abs(result));
		exit(1);
	}
}

int main(int argc, char **argv) {
	check("arguments", argc != 5);

	mbedtls_x509_crt ca;
	mbedtls_x509_crt_init(&ca);
	check("CA file", mbedtls_x509_crt_parse_file(&ca, argv[3]));

	mbedtls_entropy_context entropy;
	mbedtls_ctr_drbg_context generator;
	mbedtls_entropy_init(&entropy);
	mbedtls_ctr_drbg_init(&generator);
	check("seed", mbedtls_ctr_drbg_seed(&generator, mbedtls_entropy_func, &entropy, NULL, 0));

	const int suites[] = {mbedtls_ssl_get_ciphersuite_id(argv[4]), 0};
	mbedtls_ssl_config config;
	mbedtls_ssl_config_init(&config);
	check("defaults", mbedtls_ssl_config_defaults(&config, MBEDTLS_SSL_IS_CLIENT, MBEDTLS_SSL_TRANSPORT_STREAM, MBEDTLS_SSL_PRESET_DEFAULT));
	mbedtls_ssl_conf_rng(&config, mbedtls_ctr_drbg_random, &generator);
	mbedtls_ssl_conf_authmode(&config, MBEDTLS_SSL_VERIFY_REQUIRED);
	mbedtls_ssl_conf_ca_chain(&config, &ca, NULL);
	mbedtls_ssl_conf_max_version(&config, MBEDTLS_SSL_MAJOR_VERSION_3, MBEDTLS_SSL_MINOR_VERSION_3);
	mbedtls_ssl_conf_ciphersuites(&config, suites);

	mbedtls_net_context connection;
	mbedtls_net_init(&connection);
	check("connect", mbedtls_net_connect(&connection, "127.0.0.1", argv[1], MBEDTLS_NET_PROTO_TCP));

	mbedtls_ssl_context tls;
	mbedtls_ssl_init(&tls);
	check("setup", mbedtls_ssl_setup(&tls, &config));
	check("server name", mbedtls_ssl_set_hostname(&tls, argv[2]));
	mbedtls_ssl_set_bio(&tls, &connection, mbedtls_net_send, mbedtls_net_recv, NULL);
	check("handshake", mbedtls_ssl_handshake(&tls));
	printf("connected");
	return 0;
}
