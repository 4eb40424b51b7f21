#include "books/history_scan.h"

#include <map>
#include <set>

#include "books/block_parser.h"
#include "ledger/objects/corrupt.h"
#include "ledger/objects/parallel.h"
#include "protocol/uid_digest.h"
#include "protocol/verification.h"

namespace zef::books {
namespace {

using namespace protocol;

constexpr std::size_t blocks_per_scan = 64;    // and one for each book
constexpr std::size_t blocks_per_account = 8;  // likewise
constexpr std::size_t newest_books_first = 4;

constexpr std::size_t gets_in_flight = 16;
constexpr std::uint64_t get_bytes_max = 1U << 20;    // or one block
constexpr std::uint64_t held_bytes_max = 32U << 20;  // of the GETs in flight
constexpr std::size_t account_memory_max = 4U << 20;
constexpr std::size_t scan_memory_max = 16U << 20;

using Plan = std::vector<std::set<std::size_t>>;  // the blocks of each book
using Visit = std::function<void(BlockParser&, Certified&)>;

struct Get {
  std::size_t book;
  Index::Blocks blocks;
  store::Range range;
};

std::vector<Get> gets_for(const Shelf& shelf, const Plan& plan) {
  std::vector<Get> gets;
  for (std::size_t book = 0; book < plan.size(); ++book) {
    for (const std::size_t block : plan[book]) {
      const store::Range range = shelf.books[book]->range_of(block);
      Get* last = gets.empty() ? nullptr : &gets.back();
      if (last != nullptr && last->book == book && last->blocks.end == block &&
          last->range.length + range.length <= get_bytes_max) {
        ++last->blocks.end;
        last->range.length += range.length;
      } else {
        gets.push_back({book, {block, block + 1}, range});
      }
    }
  }
  return gets;
}

Result<void> parse(const Shelf& shelf, const Get& get, ByteView bytes, std::size_t block, const Visit& visit) {
  if (bytes.size() != get.range.length) return ledger::corrupt("shorter than the length in the header");
  const Index& index = *shelf.books[get.book];
  const store::Range range = index.range_of(block);
  ZEF_TRY_ASSIGN(auto& parser,
                 BlockParser::open(index, block, bytes.subspan(range.from - get.range.from, range.length)));
  for (;;) {
    ZEF_TRY_ASSIGN(const bool has_entry, parser.next());
    if (!has_entry || parser.shard() > shelf.shard) return {};
    auto* certified = std::get_if<Certified>(&parser.entry());
    if (certified != nullptr && parser.shard() == shelf.shard) visit(parser, *certified);
  }
}

// Visits the shard's requests in the planned blocks, book by book.
Task<Result<void>> scan(const Shelf& shelf, Plan plan, Visit visit) {
  const std::vector<Get> gets = gets_for(shelf, plan);
  for (std::span rest(gets); !rest.empty();) {
    std::size_t count = 0;
    for (std::uint64_t bytes = 0; count < std::min(rest.size(), gets_in_flight) && bytes < held_bytes_max; ++count)
      bytes += rest[count].range.length;
    const auto read = [&](std::size_t i) { return shelf.read(rest[i].book, rest[i].range); };
    ZEF_CO_TRY_ASSIGN(const auto& parts, co_await ledger::gather<Bytes>(shelf.executor, count, count, read));
    for (std::size_t i = 0; i < count; ++i) {
      for (std::size_t block = rest[i].blocks.first; block < rest[i].blocks.end; ++block) {
        co_await shelf.yield();
        if (auto parsed = parse(shelf, rest[i], parts[i], block, visit); !parsed)
          co_return std::unexpected(shelf.name_error(rest[i].book, std::move(parsed.error())));
      }
    }
    rest = rest.subspan(count);
  }
  co_return Result<void>{};
}

// Adds the blocks with the account's next requests, from the book `oldest` on. Returns how many are new to the plan.
std::size_t plan_account(const Shelf& shelf, const RequestRun& history, std::size_t oldest, Plan& plan) {
  const Hash digest = uid_digest(history.account);
  std::size_t added = 0, further = 0;
  for (std::size_t book = oldest; book < plan.size() && further < blocks_per_account; ++book) {
    const Index& index = *shelf.books[book];
    if (!index.may_contain_digest(digest)) continue;
    const auto begins = [&](std::size_t block) {
      return block < index.block_count() && index.first_of(block).account == history.account;
    };
    std::size_t block = index.block_of_executed(shelf.shard, history.account, history.end);
    added += plan[book].insert(block).second ? 1 : 0;
    for (++block; begins(block) && further < blocks_per_account; ++block) {
      // A block of nothing but credits does not advance the number.
      if (begins(block + 1) && index.first_of(block + 1).executed_from == index.first_of(block).executed_from) continue;
      added += plan[book].insert(block).second ? 1 : 0;
      further += begins(block + 1) ? 1 : 0;  // the last one may hold only credits too
    }
  }
  return added;
}

// An estimate: the shortest operations take a hundred times their encoded size.
std::size_t memory_of(const BlockParser& parser, const Certified& certified) {
  const auto* chain = std::get_if<Chain>(&certified);
  return parser.entry_bytes() + (chain != nullptr ? chain->operations.size() * sizeof(Operation) : 0);
}

// Reads the books from `oldest` on, and drops the histories that are beyond one scan's budget.
Task<Result<void>> extend_from(const Shelf& shelf, std::size_t oldest, std::vector<RequestRun*>& wanted,
                               std::size_t& memory_of_all) {
  Plan plan(shelf.books.size());
  std::size_t count = 0;
  for (std::size_t blocks = 0; count < wanted.size() && blocks < blocks_per_scan + plan.size(); ++count)
    blocks += plan_account(shelf, *wanted[count], oldest, plan);
  wanted.resize(count);
  std::vector<std::size_t> memory(count);
  co_return co_await scan(shelf, std::move(plan), [&](BlockParser& parser, Certified& certified) {
    const auto found = std::ranges::lower_bound(wanted, parser.account(), {}, &RequestRun::account);
    if (found == wanted.end() || (*found)->account != parser.account()) return;
    const auto position = static_cast<std::size_t>(found - wanted.begin());
    if (memory[position] >= account_memory_max || (position > 0 && memory_of_all >= scan_memory_max)) return;
    const std::size_t bytes = memory_of(parser, certified);
    if (!(*found)->extend(std::move(certified))) return;
    memory[position] += bytes;
    memory_of_all += bytes;
  });
}

}  // namespace

bool RequestRun::extend(Certified next) {
  const auto numbers = numbers_of(next);
  if (!numbers || numbers->first > end || numbers->end <= end) return false;
  end = numbers->end;
  add(executed, std::move(next));
  return true;
}

// An account that lags slightly needs only the newest books, which are small. The search therefore widens in steps.
Task<Result<void>> read_histories(const Shelf& shelf, std::span<RequestRun> histories) {
  std::vector<RequestRun*> wanted;
  for (RequestRun& it : histories) wanted.push_back(&it);
  const bool from_start = std::ranges::all_of(histories, [](const RequestRun& it) { return it.end.value() == 0; });
  const std::size_t all = shelf.books.size();
  std::size_t memory = 0;
  for (std::size_t newest = from_start ? all : std::min(all, newest_books_first); !wanted.empty();
       newest = std::min(all, 3 * newest)) {
    ZEF_CO_TRY(co_await extend_from(shelf, all - newest, wanted, memory));
    if (newest == all) break;
    std::erase_if(wanted, [](const RequestRun* it) { return !it->executed.empty(); });
  }
  co_return Result<void>{};
}

std::vector<Proof> proofs_of(const NetworkId& network, std::span<const RequestRun> histories, std::size_t bytes_max) {
  constexpr std::size_t merged_bytes_max = 256U << 10;
  std::vector<Proof> all;
  std::size_t bytes = 0;
  Bytes encoded;
  for (const RequestRun& history : histories) {
    std::vector<Proof> proofs;
    for (const Certified& certified : history.executed) {
      Proof proof = proof_of(network, history.account, certified);
      encoded.clear();
      codec::encode_into(encoded, proof);
      bytes += encoded.size();
      if (bytes > bytes_max && !(all.empty() && proofs.empty())) break;
      proofs.push_back(std::move(proof));
    }
    if (proofs.size() > 1) proofs = merge_proofs(std::move(proofs), merged_bytes_max);
    std::ranges::move(proofs, std::back_inserter(all));
    if (bytes > bytes_max) break;
  }
  return all;
}

}  // namespace zef::books
