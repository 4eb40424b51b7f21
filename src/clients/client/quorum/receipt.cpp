#include "client/receipt.h"

#include <fmt/core.h>

#include <algorithm>

#include "base/check.h"
#include "client/quorum/proofs.h"
#include "codec/json_parser.h"
#include "protocol/epochs.h"
#include "protocol/votes.h"

namespace zef::client {
namespace {

constexpr std::string_view receipt_format_1 = "zefchain-receipt-1";
constexpr std::string_view receipt_format_2 = "zefchain-receipt-2";

// The JSON form.
struct File {
  std::string format;
  NetworkId network;
  SequenceNumber sequence_number;
  Bytes proof;
  static constexpr auto fields = codec::fields<&File::format, &File::network, &File::sequence_number, &File::proof>;
};

struct LaterFile {
  std::string format;
  NetworkId network;
  SequenceNumber sequence_number;
  Bytes proof;
  Bytes epochs;
  static constexpr auto fields = codec::fields<&LaterFile::format, &LaterFile::network, &LaterFile::sequence_number,
                                               &LaterFile::proof, &LaterFile::epochs>;
};

Result<LaterFile> read_file(std::string_view text) {
  if (const auto sparse = codec::check_json_density(text, 0); !sparse)
    return fail(ErrorKind::invalid_input, "not a receipt: " + sparse.error());
  if (auto later = codec::from_json<LaterFile>(text); later && later->format == receipt_format_2)
    return std::move(*later);
  auto file = codec::from_json<File>(text);
  if (!file) return fail(ErrorKind::invalid_input, "not a receipt: " + file.error());
  if (file->format != receipt_format_1)
    return fail(ErrorKind::invalid_input,
                fmt::format("the receipt has format '{:.64}', but this program reads {} and {}", file->format,
                            receipt_format_1, receipt_format_2));
  return LaterFile{std::move(file->format), file->network, file->sequence_number, std::move(file->proof), {}};
}

// False: they do not follow from the genesis.
bool learn_all(const Network& network, const Bytes& epochs) {
  const auto decisions = codec::decode<std::vector<Adoption>>(epochs);
  return decisions &&
         std::ranges::all_of(*decisions, [&](const Adoption& it) { return learn(network, it).has_value(); });
}

}  // namespace

bool can_write_receipt(const Network& network, const Proof& proof) {
  return network.find(epoch_of(proof.certificate.value)) != nullptr;
}

std::string write_receipt(const Network& network, Proof proof, SequenceNumber at) {
  ZEF_CHECK(can_write_receipt(network, proof));
  const std::uint64_t epoch = epoch_of(proof.certificate.value).value();
  if (epoch == 0) return write_receipt(network.id, std::move(proof), at);
  const std::vector<Adoption>& all = network.epochs->decisions();
  const std::vector<Adoption> needed(all.begin(), all.begin() + static_cast<std::ptrdiff_t>(epoch));
  drop_requests_before(proof, at);
  const LaterFile file{std::string(receipt_format_2), network.id, at, codec::encode(proof), codec::encode(needed)};
  return codec::to_json(file).dump(2) + "\n";
}

std::string write_receipt(const NetworkId& network, Proof proof, SequenceNumber at) {
  drop_requests_before(proof, at);
  return codec::to_json(File{std::string(receipt_format_1), network, at, codec::encode(proof)}).dump(2) + "\n";
}

Result<Request> check_receipt(const Network& network, std::string_view text) {
  ZEF_TRY_ASSIGN(auto& checked, open_receipt(network, text, ReceiptEpochs::learn));
  return std::move(checked.request);
}

Result<CheckedReceipt> open_receipt(const Network& network, std::string_view text, ReceiptEpochs epochs) {
  ZEF_TRY_ASSIGN(const auto& file, read_file(text));
  if (file.network != network.id)
    return fail(
        ErrorKind::refused,
        fmt::format("the receipt belongs to network {}, but the genesis file defines {}: use that network's genesis",
                    file.network.hex(), network.id.hex()));
  auto proof = codec::decode<Proof>(file.proof);
  if (!proof)
    return fail(ErrorKind::invalid_input,
                fmt::format("not a receipt: its proof is {}", codec::to_string(proof.error())));
  if (epochs == ReceiptEpochs::learn && !file.epochs.empty() && !learn_all(network, file.epochs))
    return fail(ErrorKind::corrupt, "this receipt proves nothing: its epochs do not follow from the genesis");
  const auto verified = verify_one_proof(network, std::move(*proof));
  if (!verified)
    return fail(ErrorKind::corrupt,
                "this receipt proves nothing: it was changed, or no quorum of the network signed it");
  const auto& requests = verified->requests();
  const auto found =
      std::ranges::find(requests, file.sequence_number, [](const auto& item) { return item.request->sequence_number; });
  if (found == requests.end())
    return fail(ErrorKind::corrupt,
                fmt::format("this receipt proves nothing about operation {}", file.sequence_number.value()));
  return CheckedReceipt{*found->request, verified->proof()};
}

}  // namespace zef::client
