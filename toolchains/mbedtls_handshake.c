// mbedtls.sh runs this before it accepts a build of mbedTLS. A client and a server shake hands in memory over TLS 1.2 and 1.3, with a
// certificate that the client verifies, and pass one record. It exits with 0 only if all of that works.
#include <mbedtls/psa_util.h>
#include <mbedtls/ssl.h>
#include <mbedtls/x509_crt.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#if !defined(MBEDTLS_THREADING_C) || !defined(MBEDTLS_THREADING_PTHREAD)
#error "Ringlet uses mbedTLS from several threads, but this build has no locks"
#endif

#define REQUIRE(condition) ((condition) ? (void)0 : (fprintf(stderr, "failed: %s\n", #condition), exit(1)))

struct side {
  mbedtls_ssl_config config;
  mbedtls_ssl_context ssl;
  struct side* peer;
  unsigned char inbox[16384];
  size_t size;
};

static mbedtls_pk_context key;
static mbedtls_x509_crt certificate;

static int send_to_peer(void* self, const unsigned char* bytes, size_t size) {
  struct side* peer = ((struct side*)self)->peer;
  REQUIRE(peer->size + size <= sizeof peer->inbox);
  memcpy(peer->inbox + peer->size, bytes, size);
  peer->size += size;
  return (int)size;
}

static int receive(void* self, unsigned char* bytes, size_t size) {
  struct side* side = self;
  if (side->size == 0) return MBEDTLS_ERR_SSL_WANT_READ;
  if (size > side->size) size = side->size;
  memcpy(bytes, side->inbox, size);
  side->size -= size;
  memmove(side->inbox, side->inbox + size, side->size);
  return (int)size;
}

static void make_certificate(void) {
  psa_key_attributes_t attributes = psa_key_attributes_init();
  psa_set_key_type(&attributes, PSA_KEY_TYPE_ECC_KEY_PAIR(PSA_ECC_FAMILY_SECP_R1));
  psa_set_key_bits(&attributes, 256);
  psa_set_key_usage_flags(&attributes, PSA_KEY_USAGE_EXPORT | PSA_KEY_USAGE_SIGN_HASH);
  psa_set_key_algorithm(&attributes, PSA_ALG_DETERMINISTIC_ECDSA(PSA_ALG_ANY_HASH));
  mbedtls_svc_key_id_t id;
  mbedtls_pk_init(&key);
  REQUIRE(psa_generate_key(&attributes, &id) == PSA_SUCCESS && mbedtls_pk_copy_from_psa(id, &key) == 0);

  mbedtls_x509write_cert writer;
  unsigned char serial = 1, pem[4096];
  mbedtls_x509write_crt_init(&writer);
  mbedtls_x509write_crt_set_md_alg(&writer, MBEDTLS_MD_SHA256);
  mbedtls_x509write_crt_set_subject_key(&writer, &key);
  mbedtls_x509write_crt_set_issuer_key(&writer, &key);
  REQUIRE(mbedtls_x509write_crt_set_serial_raw(&writer, &serial, 1) == 0);
  REQUIRE(mbedtls_x509write_crt_set_subject_name(&writer, "CN=localhost") == 0);
  REQUIRE(mbedtls_x509write_crt_set_issuer_name(&writer, "CN=localhost") == 0);
  REQUIRE(mbedtls_x509write_crt_set_validity(&writer, "19700101000000", "99991231235959") == 0);
#if MBEDTLS_VERSION_MAJOR >= 4
  REQUIRE(mbedtls_x509write_crt_pem(&writer, pem, sizeof pem) == 0);
#else
  REQUIRE(mbedtls_x509write_crt_pem(&writer, pem, sizeof pem, mbedtls_psa_get_random, NULL) == 0);
#endif
  mbedtls_x509_crt_init(&certificate);
  REQUIRE(mbedtls_x509_crt_parse(&certificate, pem, strlen((char*)pem) + 1) == 0);
}

static void set_up(struct side* side, struct side* peer, int role, mbedtls_ssl_protocol_version version) {
  side->peer = peer;
  side->size = 0;
  mbedtls_ssl_config_init(&side->config);
  REQUIRE(mbedtls_ssl_config_defaults(&side->config, role, MBEDTLS_SSL_TRANSPORT_STREAM, MBEDTLS_SSL_PRESET_DEFAULT) == 0);
#if MBEDTLS_VERSION_MAJOR < 4
  mbedtls_ssl_conf_rng(&side->config, mbedtls_psa_get_random, NULL);
#endif
  mbedtls_ssl_conf_min_tls_version(&side->config, version);
  mbedtls_ssl_conf_max_tls_version(&side->config, version);
  mbedtls_ssl_conf_ca_chain(&side->config, &certificate, NULL);
  if (role == MBEDTLS_SSL_IS_SERVER) REQUIRE(mbedtls_ssl_conf_own_cert(&side->config, &certificate, &key) == 0);
  mbedtls_ssl_init(&side->ssl);
  REQUIRE(mbedtls_ssl_setup(&side->ssl, &side->config) == 0);
  if (role == MBEDTLS_SSL_IS_CLIENT) REQUIRE(mbedtls_ssl_set_hostname(&side->ssl, "localhost") == 0);
  mbedtls_ssl_set_bio(&side->ssl, side, send_to_peer, receive, NULL);
}

static void talk(mbedtls_ssl_protocol_version version) {
  static struct side client, server;
  set_up(&client, &server, MBEDTLS_SSL_IS_CLIENT, version);
  set_up(&server, &client, MBEDTLS_SSL_IS_SERVER, version);
  for (int flight = 0; flight < 10; ++flight) {
    const int status = mbedtls_ssl_handshake(flight % 2 == 0 ? &client.ssl : &server.ssl);
    REQUIRE(status == 0 || (status == MBEDTLS_ERR_SSL_WANT_READ && flight < 8));
  }
  unsigned char text[8];
  REQUIRE(mbedtls_ssl_get_verify_result(&client.ssl) == 0);
  REQUIRE(mbedtls_ssl_write(&client.ssl, (const unsigned char*)"hello", 5) == 5);
  REQUIRE(mbedtls_ssl_read(&server.ssl, text, sizeof text) == 5 && memcmp(text, "hello", 5) == 0);
}

int main(void) {
  REQUIRE(psa_crypto_init() == PSA_SUCCESS);
  make_certificate();
  talk(MBEDTLS_SSL_VERSION_TLS1_2);
  talk(MBEDTLS_SSL_VERSION_TLS1_3);
  return 0;
}
