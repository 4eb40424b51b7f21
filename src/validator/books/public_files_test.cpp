// Pins the format of public files: third parties keep copies.
#include "books/public_files.h"

#include <gtest/gtest.h>

#include "books/table.h"
#include "crypto/sha256.h"
#include "protocol/testing/fixture.h"

namespace zef::books {
namespace {

using namespace protocol;

class PublicFiles : public ::testing::Test {
 protected:
  static Hash filled(std::uint8_t byte) {
    Hash hash;
    hash.bytes.fill(byte);
    return hash;
  }
  Catalog catalog() {
    Catalog catalog{.network = net_.id(), .validator = ValidatorIndex(2), .group = 1, .book_sets = {}};
    catalog.book_sets.push_back({.shards = {ShardId(64), ShardId(127)},
                                 .seen = 5,
                                 .books = {{.hash = filled(1), .index_bytes = 2, .bytes = 3, .tier = 4}},
                                 .table = PublicTable{.hash = filled(6), .index_bytes = 7, .bytes = 8}});
    return catalog;
  }
  Head head() {
    Head head{.network = net_.id(), .validator = ValidatorIndex(2), .number = 9, .before = filled(10), .catalogs = {}};
    head.catalogs.resize(ledger::group_count);
    head.catalogs[1] = crypto::sha256(codec::encode(catalog()));
    return head;
  }

  protocol::testing::TestNetwork net_;
};

TEST_F(PublicFiles, keep_their_formats) {
  TableWriter table({.network = net_.id(), .validator = ValidatorIndex(2), .group = 1});
  table.add({.account = net_.uid(3),
             .owner = net_.account_key(3).public_key(),
             .balance = -4,
             .next = SequenceNumber(5),
             .head = filled(6),
             .received = 7,
             .fees = 8});
  EXPECT_EQ(crypto::sha256(codec::encode(catalog())).hex(),
            "26b886f678304008416c9ef22ea0146bcbf6e3b76ae0b2d4a38c167617b6bab6");
  EXPECT_EQ(crypto::sha256(codec::encode(sign_head(head(), net_.validator_key(2)))).hex(),
            "556a4a3225707fc29e7ff7bd5623f93990fed0af4176ccb0625a39daa453861d");
  EXPECT_EQ(crypto::sha256(std::move(table).finish().bytes).hex(),
            "4466c2627ffd215d2858762c3a50b76683e36d416144b60055e7f33726b69881");
}

TEST_F(PublicFiles, are_refused_when_they_are_not_what_was_named) {
  const Bytes signed_head = codec::encode(sign_head(head(), net_.validator_key(2)));
  EXPECT_EQ(open_head(net_.network(), signed_head), head());
  EXPECT_EQ(open_head(net_.network(), signed_head, ValidatorIndex(1)).error().kind, ErrorKind::corrupt);
  const Bytes by_another = codec::encode(sign_head(head(), net_.validator_key(1)));
  EXPECT_EQ(open_head(net_.network(), by_another).error().kind, ErrorKind::corrupt);
  Bytes newer = signed_head;
  ++newer[0];
  EXPECT_EQ(open_head(net_.network(), newer).error().kind, ErrorKind::invalid_input);

  const Bytes bytes = codec::encode(catalog());
  EXPECT_EQ(open_catalog(head(), 1, bytes), catalog());
  EXPECT_EQ(open_catalog(head(), 2, bytes).error().kind, ErrorKind::corrupt);
  Catalog twice = catalog();
  twice.book_sets.push_back(twice.book_sets[0]);
  Head names_it = head();
  names_it.catalogs[1] = crypto::sha256(codec::encode(twice));
  EXPECT_EQ(open_catalog(names_it, 1, codec::encode(twice)).error().kind, ErrorKind::corrupt);
}

}  // namespace
}  // namespace zef::books
