#include "net/certificates.h"

#include <fmt/core.h>
#include <openssl/bio.h>
#include <openssl/evp.h>
#include <openssl/pem.h>
#include <openssl/rand.h>
#include <openssl/x509.h>
#include <openssl/x509v3.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cerrno>
#include <cstring>
#include <memory>
#include <string>
#include <system_error>
#include <type_traits>

#include "base/text.h"
#include "base/unix_time.h"
#include "files/files.h"

namespace zef::net {
namespace {

template <auto Free>
using Freer = std::integral_constant<decltype(Free), Free>;  // callable, as it converts to the function
using Key = std::unique_ptr<EVP_PKEY, Freer<EVP_PKEY_free>>;
using Certificate = std::unique_ptr<X509, Freer<X509_free>>;
using Bio = std::unique_ptr<BIO, Freer<BIO_free_all>>;
using Extension = std::unique_ptr<X509_EXTENSION, Freer<X509_EXTENSION_free>>;
using Number = std::unique_ptr<BIGNUM, Freer<BN_free>>;

constexpr std::chrono::days authority_validity{3650};
// A clock that is a little behind the one of the machine that made the certificate does not refuse it.
constexpr long backdated_seconds = 24L * 3600;
constexpr std::size_t name_bytes_max = 63;
constexpr std::uint64_t certificate_bytes_max = 1U << 20;

std::unexpected<Error> openssl_failed(std::string_view what) {
  return fail(ErrorKind::io, fmt::format("OpenSSL cannot {}", what));
}

std::string_view content_of(const Bio& bio) {
  char* data = nullptr;
  const long size = BIO_get_mem_data(bio.get(), &data);
  return {data, static_cast<std::size_t>(size)};
}

// Writes the certificate first, so that a key never exists without it.
Result<void> write_pair(const std::filesystem::path& certificate_path, const Certificate& certificate,
                        const std::filesystem::path& key_path, const Key& key) {
  const Bio certificate_text(BIO_new(BIO_s_mem()));
  if (!certificate_text || PEM_write_bio_X509(certificate_text.get(), certificate.get()) != 1)
    return openssl_failed("encode a certificate");
  const Bio key_text(BIO_new(BIO_s_secmem()));  // zeroed when freed
  if (!key_text || PEM_write_bio_PrivateKey(key_text.get(), key.get(), nullptr, nullptr, 0, nullptr, nullptr) != 1)
    return openssl_failed("encode a key");
  ZEF_TRY(files::write_file(certificate_path, as_bytes(content_of(certificate_text))));
  return files::write_file(key_path, as_bytes(content_of(key_text)), 0600);
}

bool add_extension(X509* certificate, X509* issuer, int kind, const std::string& value) {
  X509V3_CTX context;
  X509V3_set_ctx_nodb(&context);
  X509V3_set_ctx(&context, issuer, certificate, nullptr, nullptr, 0);
  const Extension extension(X509V3_EXT_conf_nid(nullptr, &context, kind, value.c_str()));
  return extension && X509_add_ext(certificate, extension.get(), -1) == 1;
}

bool set_random_serial(X509* certificate) {
  unsigned char raw[16];
  if (RAND_bytes(raw, sizeof raw) != 1) return false;
  raw[0] = (raw[0] & 0x7F) | 0x40;  // positive and of full length
  const Number number(BN_bin2bn(raw, sizeof raw, nullptr));
  return number && BN_to_ASN1_INTEGER(number.get(), X509_get_serialNumber(certificate)) != nullptr;
}

// Everything but the issuer, the extensions and the signature.
Certificate new_certificate(const std::string& name, const Key& key, std::chrono::days valid) {
  Certificate certificate(X509_new());
  if (!certificate) return nullptr;
  const auto* text = reinterpret_cast<const unsigned char*>(name.c_str());
  const bool ok =
      X509_set_version(certificate.get(), X509_VERSION_3) == 1 && set_random_serial(certificate.get()) &&
      X509_gmtime_adj(X509_getm_notBefore(certificate.get()), -backdated_seconds) != nullptr &&
      X509_gmtime_adj(X509_getm_notAfter(certificate.get()), std::chrono::seconds(valid).count()) != nullptr &&
      X509_NAME_add_entry_by_txt(X509_get_subject_name(certificate.get()), "CN", MBSTRING_ASC, text, -1, -1, 0) == 1 &&
      X509_set_pubkey(certificate.get(), key.get()) == 1;
  return ok ? std::move(certificate) : nullptr;
}

Key new_key() { return Key(EVP_PKEY_Q_keygen(nullptr, nullptr, "ED25519")); }

Result<bool> pair_exists(const std::filesystem::path& certificate, const std::filesystem::path& key) {
  std::error_code error;
  const bool has_key = std::filesystem::exists(key, error);
  const bool has_certificate = std::filesystem::exists(certificate, error);
  if (has_key && !has_certificate) {
    return fail(ErrorKind::corrupt, fmt::format("{} exists without {}: restore the certificate, or remove the key",
                                                key.string(), certificate.string()));
  }
  return has_key;  // a certificate alone is what a crash left, and is replaced
}

Result<Certificate> read_certificate(const std::filesystem::path& path) {
  const Bio file(BIO_new_file(path.c_str(), "r"));
  if (!file) return fail(ErrorKind::not_found, fmt::format("cannot read {}", path.string()));
  Certificate certificate(PEM_read_bio_X509(file.get(), nullptr, nullptr, nullptr));
  if (!certificate) return fail(ErrorKind::corrupt, fmt::format("{} holds no certificate", path.string()));
  return certificate;
}

Result<Key> read_key(const std::filesystem::path& path) {
  const Bio file(BIO_new_file(path.c_str(), "r"));
  if (!file) return fail(ErrorKind::not_found, fmt::format("cannot read {}", path.string()));
  // An encrypted key must not make OpenSSL ask the terminal.
  constexpr auto no_passphrase = [](char*, int, int, void*) { return -1; };
  Key key(PEM_read_bio_PrivateKey(file.get(), nullptr, no_passphrase, nullptr));
  if (!key) return fail(ErrorKind::corrupt, fmt::format("{} holds no usable key", path.string()));
  return key;
}

bool good_name(std::string_view name) {
  if (name.empty() || name.size() > name_bytes_max || name.front() == '.' || name == "ca") return false;
  return lower(name).find_first_not_of("abcdefghijklmnopqrstuvwxyz0123456789.-") == std::string::npos;
}

// Whether the directory has certificates besides the CA's, which a new CA would invalidate.
bool has_issued_certificates(const std::filesystem::path& dir) {
  std::error_code error;
  for (std::filesystem::directory_iterator it(dir, error), end; it != end; it.increment(error))
    if (it->path().extension() == ".pem" && it->path().stem() != "ca") return true;
  return false;
}

// Lets the CA last as long as `issued`. Its name and key stay, so old and new certificates verify under either copy.
Result<void> extend_authority(const std::filesystem::path& path, const Certificate& ca, const Key& key,
                              const Certificate& issued) {
  const ASN1_TIME* const end = X509_get0_notAfter(issued.get());
  if (ASN1_TIME_compare(X509_get0_notAfter(ca.get()), end) >= 0) return {};
  const Bio text(BIO_new(BIO_s_mem()));
  if (!text || !set_random_serial(ca.get()) || X509_set1_notAfter(ca.get(), end) != 1 ||
      X509_sign(ca.get(), key.get(), nullptr) == 0 || PEM_write_bio_X509(text.get(), ca.get()) != 1)
    return openssl_failed("renew the CA's certificate");
  return files::write_file(path, as_bytes(content_of(text)));
}

}  // namespace

Result<void> make_internal_ca(const std::filesystem::path& dir) {
  std::error_code error;
  if (std::filesystem::create_directories(dir, error)) {
    if (::chmod(dir.c_str(), 0700) != 0)
      return fail(ErrorKind::io, fmt::format("cannot set the mode of {}: {}", dir.string(), std::strerror(errno)));
  }
  if (error)
    return fail(ErrorKind::io, fmt::format("cannot create the directory {}: {}", dir.string(), error.message()));

  ZEF_TRY_ASSIGN(const auto& exists, pair_exists(dir / "ca.pem", dir / "ca.key"));
  // Operators keep ca.key off the servers, so its absence alone is no reason for a new CA.
  if (exists || (std::filesystem::exists(dir / "ca.pem", error) && has_issued_certificates(dir))) return {};

  const Key key = new_key();
  if (!key) return openssl_failed("generate a key");
  const Certificate certificate = new_certificate("zef internal authority", key, authority_validity);
  X509* const raw = certificate.get();
  if (!raw || X509_set_issuer_name(raw, X509_get_subject_name(raw)) != 1 ||
      !add_extension(raw, raw, NID_basic_constraints, "critical,CA:TRUE,pathlen:0") ||
      !add_extension(raw, raw, NID_key_usage, "critical,keyCertSign") ||
      !add_extension(raw, raw, NID_subject_key_identifier, "hash") || X509_sign(raw, key.get(), nullptr) == 0)
    return openssl_failed("create a certificate");
  return write_pair(dir / "ca.pem", certificate, dir / "ca.key", key);
}

Result<TlsFiles> make_node_certificate(const std::filesystem::path& dir, std::string_view name,
                                       const CertificateOptions& options) {
  if (!good_name(name)) {
    return fail(ErrorKind::invalid_input,
                fmt::format("'{}' cannot name a certificate: use letters, digits, '.' and '-', at most {} characters",
                            name.substr(0, name_bytes_max), name_bytes_max));
  }
  const std::string text(name);
  TlsFiles files{dir / "ca.pem", dir / (text + ".pem"), dir / (text + ".key")};
  ZEF_TRY_ASSIGN(const auto& exists, pair_exists(files.certificate, files.key));
  if (exists && !options.renew) return files;

  ZEF_TRY_ASSIGN(const auto& ca, read_certificate(files.ca));
  if (std::error_code ignored; !std::filesystem::exists(dir / "ca.key", ignored))
    return fail(ErrorKind::not_found,
                fmt::format("{} is missing, so the certificate of {} cannot be issued: put the CA's key back, or use "
                            "a new directory for a new CA",
                            (dir / "ca.key").string(), text));
  ZEF_TRY_ASSIGN(const auto& ca_key, read_key(dir / "ca.key"));
  if (X509_check_private_key(ca.get(), ca_key.get()) != 1)
    return fail(ErrorKind::corrupt, fmt::format("{} is not the key of {}: put the CA's own key back",
                                                (dir / "ca.key").string(), files.ca.string()));
  const Key key = new_key();
  if (!key) return openssl_failed("generate a key");
  const Certificate certificate = new_certificate(text, key, options.valid);
  X509* const raw = certificate.get();
  if (!raw || X509_set_issuer_name(raw, X509_get_subject_name(ca.get())) != 1 ||
      !add_extension(raw, ca.get(), NID_basic_constraints, "critical,CA:FALSE") ||
      !add_extension(raw, ca.get(), NID_key_usage, "critical,digitalSignature") ||
      !add_extension(raw, ca.get(), NID_ext_key_usage, "serverAuth,clientAuth") ||
      !add_extension(raw, ca.get(), NID_subject_key_identifier, "hash") ||
      !add_extension(raw, ca.get(), NID_authority_key_identifier, "keyid") ||
      !add_extension(raw, ca.get(), NID_subject_alt_name, "DNS:" + text) || X509_sign(raw, ca_key.get(), nullptr) == 0)
    return openssl_failed("create a certificate");
  if (options.renew) ZEF_TRY(extend_authority(files.ca, ca, ca_key, certificate));
  ZEF_TRY(write_pair(files.certificate, certificate, files.key, key));
  return files;
}

Result<WallTime> end_of_certificate(const std::filesystem::path& certificate) {
  ZEF_TRY_ASSIGN(const auto& text, files::read_file(certificate, certificate_bytes_max));
  const Bio bio(BIO_new_mem_buf(text.data(), static_cast<int>(text.size())));
  const Certificate parsed(bio ? PEM_read_bio_X509(bio.get(), nullptr, nullptr, nullptr) : nullptr);
  std::tm end{};
  if (!parsed || ASN1_TIME_to_tm(X509_get0_notAfter(parsed.get()), &end) != 1)
    return fail(ErrorKind::corrupt, certificate.string() + " has no readable certificate");
  return from_unix_time(std::chrono::seconds(::timegm(&end)));
}

}  // namespace zef::net
