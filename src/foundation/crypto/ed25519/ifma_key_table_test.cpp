#include "crypto/ed25519/key_table.h"
#include "crypto/ed25519/testing/ifma_fixture.h"
#include "crypto/ed25519/testing/signature_cases.h"

namespace zef::crypto::ed25519 {
namespace {

class KnownKeys : public ifma::IfmaTest {
 protected:
  SignatureCases cases_{2};
};

// One for each key, in the order of the keys.
struct KeyTables {
  explicit KeyTables(const std::vector<SignatureCase>& cases) : tables(cases.size()) {
    std::vector<PublicKey> keys;
    std::vector<KeyTable*> writable;
    for (std::size_t i = 0; i < cases.size(); ++i) {
      keys.push_back(cases[i].key);
      writable.push_back(&tables[i]);
      pointers.push_back(&tables[i]);
    }
    make_key_tables_ifma(keys, writable);
  }

  std::vector<KeyTable> tables;
  std::vector<const KeyTable*> pointers;
};

TEST_F(KnownKeys, accept_what_libsodium_accepts_whatever_lies_beside_it) {
  for (const std::size_t count : {1, 7, 8, 9, 16, 17, 127, 129, 500}) {
    const std::vector<SignatureCase> cases = cases_.next(count);
    const KeyTables tables(cases);
    std::vector<std::uint8_t> valid(count, 7);
    verify_known_ifma(items_of(cases), tables.pointers, valid);
    for (std::size_t i = 0; i < count; ++i) {
      ASSERT_EQ(valid[i], cases[i].is_valid() ? 1 : 0) << cases[i].kind << ", item " << i << " of " << count;
      ASSERT_EQ(tables.tables[i].is_usable, is_usable(cases[i].key)) << cases[i].kind;
    }
  }
  make_key_tables_ifma({}, {});
  verify_known_ifma({}, {}, {});
}

// What ifma_key_table.cpp relies on: no table leads off the curve, where a lane could be lost for all.
TEST_F(KnownKeys, have_the_table_of_the_base_point_if_they_are_no_point) {
  std::vector<SignatureCase> cases = cases_.next(3);
  cases[0].key.bytes.fill(0x66);  // 4/5, with an even x
  cases[0].key.bytes[0] = 0x58;
  cases[1].key.bytes = {2};  // not on the curve
  cases[2].key.bytes = {1};  // neutral
  const KeyTables tables(cases);
  EXPECT_TRUE(tables.tables[0].is_usable);
  for (const std::size_t i : {1, 2}) {
    EXPECT_FALSE(tables.tables[i].is_usable);
    EXPECT_EQ(tables.tables[i].multiples, tables.tables[0].multiples);
  }
}

TEST_F(KnownKeys, may_sign_many_items_at_once) {
  std::vector<SignatureCase> cases = cases_.next(1);
  while (!cases[0].is_valid()) cases = cases_.next(1);
  const KeyTables tables(cases);
  cases.resize(20, cases[0]);
  cases[13].message.push_back(0);
  std::vector<std::uint8_t> valid(cases.size(), 7);
  verify_known_ifma(items_of(cases), std::vector(cases.size(), tables.pointers[0]), valid);
  for (std::size_t i = 0; i < cases.size(); ++i) EXPECT_EQ(valid[i], i == 13 ? 0 : 1) << i;
}

}  // namespace
}  // namespace zef::crypto::ed25519
