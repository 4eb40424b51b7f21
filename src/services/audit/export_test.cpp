#include "audit/export.h"

#include "audit/testing/verdict_fixture.h"
#include "sqlite/database.h"

namespace zef::audit {
namespace {

TEST(AuditExport, an_amount_is_an_integer_if_it_fits_and_otherwise_exact_text) {
  const protocol::testing::TestNetwork net({.accounts = 2, .balance = INT64_MAX});
  protocol::testing::Chain payer(net, 0);
  testing::Bucket bucket(net);
  bucket.execute(net.uid(0), payer.proof(protocol::testing::pay(net.uid(1), 2)));
  bucket.receive(net.uid(1), net.uid(0), 0, 2);
  bucket.publish();
  testing::LocalAudit audit(net, {bucket});
  ASSERT_TRUE(audit.advance());

  const zef::testing::TempDirectory directory;
  const auto verbatim = [](std::string_view text) { return std::string(text); };
  const auto file = AuditExport::create(directory / "export", net.genesis(), net.network(), verbatim).value();
  ASSERT_TRUE(audit.executor.run_until(audit.auditor.visit_ledger(file->writer())));
  ASSERT_TRUE(file->finish(audit.report));

  const auto database = sqlite::Database::open(directory / "export").value();
  const auto literals = [&](std::string_view sql) {
    return database->all(sql, [](const sqlite::Statement& row) -> Result<std::string> { return row.text(0); }).value();
  };
  using ::testing::ElementsAre;
  EXPECT_THAT(literals("SELECT quote(balance) FROM account ORDER BY uid"),
              ElementsAre("9223372036854775805", "'9223372036854775809'"));
  EXPECT_THAT(literals("SELECT DISTINCT quote(opening) FROM account"), ElementsAre("9223372036854775807"));
  EXPECT_THAT(literals("SELECT quote(supply) FROM audit"), ElementsAre("'18446744073709551614'"));
}

}  // namespace
}  // namespace zef::audit
