#include "runtime/net/subject.hpp"

#include "runtime/base/strings.hpp"
#include "runtime/base/text.hpp"

#include <algorithm>
#include <memory>
#include <vector>

#include <openssl/x509.h>

namespace troupe::net {

namespace {

/// The attributes that RFC 2253 names. Null for the others.
const char* keyword_of(const ASN1_OBJECT* attribute) {
  switch (auto id = OBJ_obj2nid(attribute)) {
  case NID_streetAddress:
    return "STREET";
  case NID_commonName:
  case NID_countryName:
  case NID_localityName:
  case NID_stateOrProvinceName:
  case NID_organizationName:
  case NID_organizationalUnitName:
  case NID_domainComponent:
  case NID_userId:
    return OBJ_nid2sn(id);
  default:
    return nullptr;
  }
}

std::string dotted_number_of(const ASN1_OBJECT* attribute) {
  std::string text(static_cast<std::size_t>(std::max(OBJ_obj2txt(nullptr, 0, attribute, 1), 0)), '\0');
  OBJ_obj2txt(text.data(), static_cast<int>(text.size()) + 1, attribute, 1);
  return text;
}

std::string der_in_hex(const ASN1_STRING* value) {
  unsigned char* der = nullptr;
  auto size = i2d_ASN1_PRINTABLE(value, &der);
  auto text = '#' + strings::hex({reinterpret_cast<const char*>(der), static_cast<std::size_t>(std::max(size, 0))});
  OPENSSL_free(der);
  return text;
}

/// Java decodes every string type as UTF-8, and replaces each malformed sequence with U+FFFD.
std::string decoded_as_utf8(std::string_view raw) {
  std::string text;
  while (!raw.empty()) {
    std::size_t size = 1;
    if (auto character = first_character(raw)) {
      size = character->size_bytes;
      text += raw.substr(0, size);
    } else {
      auto lead = static_cast<unsigned char>(raw.front());
      std::size_t announced = lead > 0xf4 || lead < 0xe0 ? 1 : lead < 0xf0 ? 3 : 4;
      while (size < std::min(announced, raw.size()) && (raw[size] & 0xc0) == 0x80)
        ++size;
      text += "\xef\xbf\xbd";
    }
    raw.remove_prefix(size);
  }
  return text;
}

std::string escaped_as_in_java(const ASN1_STRING* value) {
  constexpr std::string_view special = ",=+<>#;\"\\";
  auto raw = decoded_as_utf8({reinterpret_cast<const char*>(ASN1_STRING_get0_data(value)),
                              static_cast<std::size_t>(ASN1_STRING_length(value))});
  auto first = raw.find_first_not_of(" \r");
  auto last = raw.find_last_not_of(" \r");
  std::string text;
  for (std::size_t i = 0; i < raw.size(); ++i) {
    if (i < first || i > last || raw[i] == '\0' || special.find(raw[i]) != std::string_view::npos)
      text += '\\';
    text += raw[i] == '\0' ? std::string{"00"} : std::string(1, raw[i]);
  }
  return text;
}

std::string java_attribute(const X509_NAME_ENTRY* entry) {
  constexpr unsigned long text_types = B_ASN1_PRINTABLESTRING | B_ASN1_T61STRING | B_ASN1_IA5STRING
                                       | B_ASN1_GENERALSTRING | B_ASN1_BMPSTRING | B_ASN1_UTF8STRING;
  const auto* attribute = X509_NAME_ENTRY_get_object(entry);
  const auto* value = X509_NAME_ENTRY_get_data(entry);
  const auto* keyword = keyword_of(attribute);
  auto is_text = keyword && (ASN1_tag2bit(ASN1_STRING_type(value)) & text_types) != 0;
  return (keyword ? keyword : dotted_number_of(attribute)) + '='
         + (is_text ? escaped_as_in_java(value) : der_in_hex(value));
}

/// The last component comes first, but the attributes within one keep their order.
std::string java_name(const X509_NAME* subject) {
  std::vector<std::string> components;
  for (int i = 0, previous = -1; i < X509_NAME_entry_count(subject); ++i) {
    const auto* entry = X509_NAME_get_entry(subject, i);
    if (X509_NAME_ENTRY_set(entry) == previous)
      components.back() += '+' + java_attribute(entry);
    else
      components.push_back(java_attribute(entry));
    previous = X509_NAME_ENTRY_set(entry);
  }
  std::ranges::reverse(components);
  return strings::join(components, ",");
}

std::string openssl_name(const X509_NAME* subject) {
  const std::shared_ptr<BIO> text{BIO_new(BIO_s_mem()), BIO_free};
  X509_NAME_print_ex(text.get(), subject, 0, XN_FLAG_RFC2253 & ~ASN1_STRFLGS_ESC_MSB);
  char* data = nullptr;
  auto size = BIO_get_mem_data(text.get(), &data);
  return size > 0 ? std::string(data, static_cast<std::size_t>(size)) : std::string{};
}

} // namespace

subject_names names_of(const X509_NAME* subject) { return {java_name(subject), openssl_name(subject)}; }

} // namespace troupe::net
