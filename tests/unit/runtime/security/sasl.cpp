#define CAF_SUITE sasl
#include "caf/test/unit_test.hpp"

#include "runtime/metadata/security_image.hpp"
#include "runtime/security/crypto.hpp"
#include "runtime/security/sasl_client.hpp"
#include "runtime/security/sasl_server.hpp"

using namespace troupe;
using namespace troupe::security;

namespace {

using status = sasl_step::status;
constexpr auto scram = sasl_mechanism::scram_sha_256;

struct users {
  users() {
    image.replay(metadata::credential_record{"user", scram_hash::sha_256,
                                             make_verifier(scram_hash::sha_256, salted, salt, 4096)});
    image.replay(
        metadata::credential_record{"a=,\xc3\xa4", scram_hash::sha_512, make_credential(scram_hash::sha_512, "=,")});
  }

  sasl_step log_in(sasl_mechanism mechanism, std::string user, std::string password) const {
    sasl_client client{{.mechanism = mechanism, .username = user, .password = password}};
    sasl_server server{mechanism, nullptr};
    auto step = server.step(client.start().value(), image, {});
    if (step.outcome == status::challenge)
      step = server.step(client.step(step.response).value().value(), image, {});
    return step;
  }

  sasl_step first_step(sasl_mechanism mechanism, std::string_view message) const {
    return sasl_server{mechanism, nullptr, "S"}.step(message, image, {});
  }

  /// With a proof that is right for this message.
  status final_step(const std::string& message) const {
    sasl_server server{scram, nullptr, "S"};
    auto transcript = "n=user,r=C," + server.step("n,,n=user,r=C", image, {}).response + "," + message;
    return server.step(message + ",p=" + to_base64(client_proof(scram_hash::sha_256, salted, transcript)), image, {})
        .outcome;
  }

  std::string salt = *from_base64("W22ZaJ0SNY7soEsUEjb6gQ==");
  std::string salted = salted_password(scram_hash::sha_256, "pencil", salt, 4096);
  metadata::security_image image;
};

} // namespace

CAF_TEST_FIXTURE_SCOPE(sasl_tests, users)

CAF_TEST(both sides reproduce the example of RFC 7677) {
  sasl_client client{{.username = "user", .password = "pencil"}, "rOprNGfwEbeRWgbNEkqO"};
  sasl_server server{scram, nullptr, "%hvYDpWUa2RaTCAfuxFIlj)hNlF$k0"};
  auto proof = client.step(server.step(client.start().value(), image, {}).response).value().value();
  CAF_CHECK(proof.ends_with(",p=dHzbZapWIk4jUhN+Ute9ytag9zjfMHgsqmmiz7AndVQ="));
  auto last = server.step(proof, image, {});
  CAF_CHECK_EQUAL(last.response, "v=6rriTRBi23WpRR/wtup+mMhUZUn/dB5nLTJRsjl95G4=");
  CAF_CHECK(!client.step(last.response).value());
  CAF_CHECK(!client.step("v=AAAA"));
  CAF_CHECK(server.step(proof, image, {}).outcome == status::failure);
}

CAF_TEST(a login lasts until its credential is deleted) {
  for (auto mechanism : {sasl_mechanism::scram_sha_512, sasl_mechanism::plain}) {
    auto step = log_in(mechanism, "a=,\xc3\xa4", "=,");
    CAF_CHECK(step.outcome == status::success && !is_revoked(step.session, image));
    auto later = image;
    later.replay(metadata::credential_record{step.session.user, scram_hash::sha_512});
    CAF_CHECK(is_revoked(step.session, later));
  }
}

CAF_TEST(an unknown user looks like a wrong password) {
  for (auto mechanism : {scram, sasl_mechanism::plain}) {
    auto wrong = log_in(mechanism, "user", "pen");
    auto unknown = log_in(mechanism, "nobody", "pencil");
    CAF_CHECK(wrong.outcome == status::failure && unknown.outcome == status::failure);
    CAF_CHECK_EQUAL(wrong.response, unknown.response);
    CAF_CHECK_NOT_EQUAL(wrong.reason, unknown.reason);
  }
  CAF_CHECK_EQUAL(first_step(scram, "n,,n=x,r=C").response, first_step(scram, "n,,n=x,r=C").response);
  CAF_CHECK_NOT_EQUAL(first_step(scram, "n,,n=x,r=C").response, first_step(scram, "n,,n=y,r=C").response);
}

CAF_TEST(the final message must repeat the nonce and the header) {
  CAF_CHECK(final_step("c=biws,r=CS") == status::success);
  CAF_CHECK(final_step("c=biws,r=CCS") == status::success);
  for (auto bad : {"c=biws,r=C", "c=biws,r=XCS", "c=eSws,r=CS", "r=CS"})
    CAF_CHECK(final_step(bad) == status::failure);
}

CAF_TEST(malformed and unsupported first messages fail) {
  for (auto bad : {"", "n,,n=user", "n,,n=,r=C", "n,,n=u=41,r=C", "n,a=root,n=user,r=C", "p=tls-unique,,n=user,r=C",
                   "n,,n=user,r=C,tokenauth=true"})
    CAF_CHECK(first_step(scram, bad).outcome == status::failure);
  CAF_CHECK(first_step(sasl_mechanism::plain, {"root\0user\0pencil", 16}).outcome == status::failure);
  CAF_CHECK(first_step(sasl_mechanism::plain, {"user\0user\0pencil", 16}).outcome == status::success);
  CAF_CHECK_EQUAL(first_step(sasl_mechanism::oauthbearer, "n,,\1auth=Bearer a.b.c\1\1").reason,
                  "no JWKS has been loaded");
}

CAF_TEST(the client rejects a weak or foreign challenge) {
  for (auto bad : {"r=XS,s=AAAA,i=4096", "r=CS,s=AAAA,i=1", "r=CS,s=AAAA,i=999999999", "r=CS,s=!,i=4096", ""}) {
    sasl_client client{{.username = "user", .password = "pencil"}, "C"};
    CAF_CHECK(client.start() && !client.step(bad));
  }
}

CAF_TEST_FIXTURE_SCOPE_END()
