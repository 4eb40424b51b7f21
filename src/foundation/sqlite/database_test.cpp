#include "sqlite/database.h"

#include <gtest/gtest.h>

#include <fstream>

#include "base/testing/temp_directory.h"
#include "sqlite/sql.h"

namespace zef::sqlite {
namespace {

Result<std::int64_t> number_in(const Statement& row) { return row.integer(0); }

class Databases : public ::testing::Test {
 protected:
  void SetUp() override {
    std::ofstream(directory_ / "db").flush();
    auto opened = Database::open(directory_ / "db");
    ASSERT_TRUE(opened) << opened.error().message;
    database_ = std::move(*opened);
    ASSERT_TRUE(database_->run("CREATE TABLE things (number INTEGER PRIMARY KEY, name TEXT, data BLOB) STRICT"));
  }
  zef::testing::TempDirectory directory_;
  std::unique_ptr<Database> database_;
};

TEST_F(Databases, take_values_in_the_order_of_the_question_marks) {
  ASSERT_TRUE(database_->run("INSERT INTO things VALUES (?,?,?)", std::uint64_t{7}, "seven", Bytes{1, 2}));
  const auto read = [](const Statement& row) -> Result<std::string> { return row.text(0); };
  const auto found =
      database_->first("SELECT name FROM things WHERE number = ? AND data = ?", read, std::int64_t{7}, Bytes{1, 2});
  ASSERT_TRUE(found) << found.error().message;
  EXPECT_EQ(*found, "seven");
  const auto missing = database_->first("SELECT name FROM things WHERE number = ?", read, std::int64_t{8});
  ASSERT_TRUE(missing);
  EXPECT_EQ(*missing, std::nullopt);
}

TEST_F(Databases, keep_only_transactions_that_succeed) {
  for (const bool succeeds : {false, true}) {
    const auto done = in_transaction(*database_, [&]() -> Result<void> {
      ZEF_TRY(database_->run("INSERT INTO things (name) VALUES ('one')"));
      return succeeds ? Result<void>() : fail(ErrorKind::refused, "no");
    });
    EXPECT_EQ(done.has_value(), succeeds);
    EXPECT_FALSE(database_->in_transaction());
    EXPECT_EQ(has_row(*database_, "SELECT 1 FROM things WHERE name = ?", "one").value(), succeeds);
  }
}

TEST_F(Databases, give_all_rows_in_their_order) {
  for (std::int64_t i = 0; i < 3; ++i) ASSERT_TRUE(database_->run("INSERT INTO things (number) VALUES (?)", i));
  const auto all = database_->all("SELECT number FROM things ORDER BY number DESC", number_in);
  ASSERT_TRUE(all) << all.error().message;
  EXPECT_EQ(*all, (std::vector<std::int64_t>{2, 1, 0}));
}

TEST_F(Databases, report_statements_that_cannot_be_prepared_run_or_read) {
  EXPECT_FALSE(database_->run("UPDATE nowhere SET number = ?", std::int64_t{1}));
  EXPECT_FALSE(database_->all("SELECT number FROM nowhere", number_in));
  ASSERT_TRUE(database_->run("INSERT INTO things (number) VALUES (?)", std::int64_t{1}));
  EXPECT_FALSE(database_->run("INSERT INTO things (number) VALUES (?)", std::int64_t{1})) << "it is there already";
  const auto unreadable = [](const Statement&) -> Result<int> { return fail(ErrorKind::corrupt, "damaged"); };
  EXPECT_EQ(database_->first("SELECT number FROM things", unreadable).error().kind, ErrorKind::corrupt);
  EXPECT_EQ(database_->all("SELECT number FROM things", unreadable).error().kind, ErrorKind::corrupt);
}

}  // namespace
}  // namespace zef::sqlite
